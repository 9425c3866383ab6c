causeway_library(gateway_apply COLD
  DEPS core_base rules_engine PkgConfig::json
  PRIVATE_DEPS core_crypto core_queue core_streaming gateway_api gateway_auth gateway_http gateway_queues_api
               gateway_queues_client absl::strings)
