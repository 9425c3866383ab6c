causeway_library(gateway_erasure COLD
  DEPS core_base core_message core_io cluster_control cluster_node gateway_api gateway_streams_client
  PRIVATE_DEPS PkgConfig::json absl::strings)
