causeway_library(gateway_kafka
  SOURCES connection.cc driver.cc topology.cc
  HEADERS connection.h driver.h topology.h
  DEPS core_base core_io gateway_access gateway_broker gateway_identity gateway_transport)
