causeway_library(gateway_push WARM
  DEPS core_base core_message core_crypto core_trace core_queue core_io core_curl gateway_queues_client
  PRIVATE_DEPS gateway_auth PkgConfig::json)
