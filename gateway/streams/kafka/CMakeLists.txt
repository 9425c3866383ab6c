causeway_library(gateway_kafka WARM
  DEPS core_base core_kafka core_streaming gateway_streams_client PRIVATE_DEPS absl::strings)
