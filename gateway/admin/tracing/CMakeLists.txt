causeway_library(gateway_tracing COLD
  DEPS core_base core_crypto core_trace core_curl core_message core_io cluster_node gateway_api gateway_tokens
  PRIVATE_DEPS rules_sink PkgConfig::json absl::strings)
