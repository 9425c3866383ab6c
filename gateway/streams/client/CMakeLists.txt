causeway_library(gateway_streams_client WARM
  DEPS core_base core_message core_streaming gateway_calls)
