causeway_library(gateway_coap
  DEPS core_base core_message core_queue gateway_mqtt gateway_translation)
