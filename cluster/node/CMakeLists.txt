causeway_library(cluster_node
  SOURCES address.cc calls.cc commands.cc control.cc control_calls.cc control_group.cc control_image.cc
          control_snapshots.cc control_spread.cc core.cc snapshot_exchange.cc
          disk_watch.cc exchange.cc gateway_link.cc set_replica.cc identity.cc join.cc loss_log.cc node.cc record_reads.cc
          report.cc runtime.cc runtime_control.cc runtime_log.cc runtime_ports.cc runtime_snapshots.cc
          steward.cc streams.cc level_mark.cc runtime_level.cc upgrade.cc whole_file.cc
          backup_cut.cc backup_origin.cc backup_parts.cc backup_source.cc backup_taker.cc runtime_backup.cc
          departures.cc news_backlog.cc runtime_departures.cc admission.cc peer_gate.cc recovery.cc runtime_vitals.cc
          founding.cc problems.cc data_fit.cc peer_arrivals.cc unlogged_order.cc
          runtime_sealing.cc scrub.cc sealed_control.cc
  HEADERS disk_layers.h address.h calls.h cluster_view.h control.h control_group.h control_image.h core.h disk_watch.h
          gateway_link.h set_replica.h identity.h join.h loss_log.h node.h ports.h queue_declaration.h record_reads.h
          report.h runtime.h steward.h streams.h level_mark.h upgrade.h whole_file.h control_snapshots.h snapshot_exchange.h
          backup_cut.h backup_origin.h backup_parts.h backup_source.h backup_taker.h departures.h news_backlog.h
          admission.h peer_gate.h recovery.h vitals.h founding.h problems.h data_fit.h peer_arrivals.h unlogged_order.h
          scrub.h sealed_control.h
  DEPS core_base core_message core_raft core_state core_wal core_io core_replica core_store cluster_wire cluster_link
       cluster_control cluster_placement core_keyring absl::any_invocable absl::flat_hash_map Threads::Threads)
