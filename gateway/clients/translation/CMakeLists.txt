causeway_library(gateway_translation
  SOURCES forms.cc
  HEADERS forms.h translator.h
  DEPS core_base core_message core_shadow gateway_mqtt PRIVATE_DEPS absl::strings)
