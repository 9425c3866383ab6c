causeway_library(cluster_node
  SOURCES data_fit.cc node.cc runtime.cc runtime_backup.cc runtime_control.cc runtime_departures.cc runtime_level.cc
          runtime_log.cc runtime_ports.cc runtime_sealing.cc runtime_snapshots.cc runtime_vitals.cc
  HEADERS data_fit.h disk_layers.h node.h runtime.h
  DEPS cluster_backup Threads::Threads)
