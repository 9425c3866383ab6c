causeway_library(rules_kinds
  SOURCES bridge.cc kinds.cc settings.cc
  HEADERS bridge.h kinds.h settings.h
  DEPS core_base core_message)
