causeway_library(rules_zones
  SOURCES zones.cc
  HEADERS zones.h
  PRIVATE_DEPS absl::time)
