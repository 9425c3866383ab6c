causeway_library(cluster_control
  DEPS core_base core_message)
