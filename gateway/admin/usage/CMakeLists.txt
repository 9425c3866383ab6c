causeway_library(gateway_usage COLD
  DEPS core_base core_message core_io cluster_node gateway_alarms gateway_api gateway_auth gateway_calls gateway_http
       gateway_identity gateway_registry gateway_tokens
  PRIVATE_DEPS PkgConfig::json prometheus-cpp::core absl::strings)
