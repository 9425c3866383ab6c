causeway_library(gateway_alarms COLD
  DEPS core_base core_message core_io core_state cluster_control cluster_node gateway_api gateway_server
  PRIVATE_DEPS PkgConfig::json absl::strings absl::time)
