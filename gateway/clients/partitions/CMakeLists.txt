causeway_library(gateway_partitions WARM
  SOURCES calls.cc catalog.cc fetches.cc groups.cc news.cc
  HEADERS calls.h catalog.h client.h fetches.h groups.h lag.h news.h
  DEPS core_base core_message core_streaming gateway_queues)
