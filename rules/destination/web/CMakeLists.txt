causeway_library(rules_destination_web
  SOURCES stores.cc
  HEADERS stores.h
  DEPS rules_destination)
