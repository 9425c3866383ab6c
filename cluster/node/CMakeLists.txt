causeway_library(cluster_node
  DEPS core_trace cluster_backup cluster_campus Threads::Threads)
