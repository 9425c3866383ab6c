causeway_library(gateway_streamwatch COLD
  DEPS core_base gateway_alarms gateway_streams_client
  PRIVATE_DEPS prometheus-cpp::core)
