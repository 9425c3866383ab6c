causeway_library(gateway_alarms COLD
  SOURCES alarm.cc alarms.cc conditions.cc forms.cc growth_facts.cc judge.cc lookout.cc ways.cc
  HEADERS alarm.h alarms.h conditions.h forms.h growth_facts.h judge.h lookout.h options.h sources.h ways.h
  DEPS core_base core_message core_io core_state cluster_control cluster_node gateway_api gateway_net
  PRIVATE_DEPS PkgConfig::json absl::strings absl::time)
