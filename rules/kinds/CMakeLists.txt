causeway_library(rules_kinds
  SOURCES kinds.cc settings.cc
  HEADERS kinds.h settings.h
  DEPS core_base)
