causeway_library(gateway_history
  SOURCES cause.cc history.cc
  HEADERS cause.h history.h
  DEPS core_base gateway_auth)
