causeway_library(rules_destination_kafka
  SOURCES kafka.cc
  HEADERS kafka.h
  DEPS rules_destination)
