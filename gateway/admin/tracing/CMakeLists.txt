causeway_library(gateway_tracing COLD
  DEPS core_base core_crypto core_trace core_curl core_message core_io cluster_node gateway_api
  PRIVATE_DEPS rules_sink PkgConfig::json absl::strings)
