causeway_library(gateway_coap
  SOURCES blocks.cc exchanges.cc message.cc observations.cc requests.cc translator.cc
  HEADERS blocks.h exchanges.h message.h observations.h requests.h translator.h
  DEPS core_base core_message gateway_mqtt gateway_translation)
