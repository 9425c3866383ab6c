causeway_library(cluster_members
  SOURCES address.cc admission.cc calls.cc control.cc control_calls.cc control_group.cc control_image.cc
          control_snapshots.cc control_spread.cc departures.cc founding.cc identity.cc join.cc level_mark.cc
          peer_gate.cc problems.cc report.cc sealed_control.cc steward.cc upgrade.cc whole_file.cc
          control_growth.cc growth.cc growth_advice.cc split_step.cc split_steward.cc
  HEADERS address.h admission.h calls.h cluster_view.h control.h control_group.h control_image.h control_snapshots.h
          departures.h founding.h identity.h join.h level_mark.h peer_gate.h problems.h report.h sealed_control.h
          growth.h split_step.h split_steward.h steward.h upgrade.h vitals.h whole_file.h
  DEPS core_io core_keyring cluster_link cluster_placement cluster_sets)
