causeway_library(gateway_streamwatch COLD
  SOURCES figures.cc watch.cc
  HEADERS figures.h watch.h
  DEPS core_base gateway_alarms gateway_partitions
  PRIVATE_DEPS prometheus-cpp::core)
