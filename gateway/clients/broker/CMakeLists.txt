causeway_library(gateway_broker WARM
  SOURCES apis.cc budgets.cc call.cc configs.cc connection.cc fetch.cc frames.cc group_offsets.cc groups.cc lookup.cc
          metadata.cc offsets.cc produce.cc topics.cc
  HEADERS apis.h broker.h budgets.h call.h configs.h connection.h counters.h frames.h groups.h lookup.h ports.h
          unsettled.h
  DEPS core_base core_kafka core_streaming gateway_partitions PRIVATE_DEPS absl::strings)
