causeway_library(gateway_history
  DEPS core_base core_message gateway_auth)
