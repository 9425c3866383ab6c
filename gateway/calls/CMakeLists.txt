causeway_library(gateway_calls WARM
  DEPS core_base core_message)
