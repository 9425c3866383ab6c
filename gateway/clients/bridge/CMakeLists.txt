causeway_library(gateway_bridge
  SOURCES outgoing.cc
  HEADERS outgoing.h
  DEPS rules_destination)
