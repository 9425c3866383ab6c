causeway_library(gateway_device_http
  SOURCES requests.cc translator.cc
  HEADERS requests.h translator.h
  DEPS core_base core_message core_io core_streaming gateway_mqtt gateway_translation PRIVATE_DEPS absl::strings PkgConfig::json)
