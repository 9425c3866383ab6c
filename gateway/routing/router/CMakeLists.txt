causeway_library(gateway_router
  DEPS core_base core_message core_trace rules_engine rules_sink gateway_history gateway_mqtt)
