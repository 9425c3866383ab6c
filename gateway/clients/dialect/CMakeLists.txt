causeway_library(gateway_dialect
  SOURCES requests.cc spoken.cc
  HEADERS requests.h spoken.h
  DEPS core_base core_message core_shadow PRIVATE_DEPS PkgConfig::json)
