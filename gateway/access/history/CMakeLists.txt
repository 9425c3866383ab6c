causeway_library(gateway_history
  DEPS core_base gateway_auth)
