causeway_library(gateway_sessions COLD
  DEPS core_base core_crypto gateway_calls core_queue core_io gateway_api gateway_history gateway_server gateway_router PkgConfig::json
  PRIVATE_DEPS absl::strings)
