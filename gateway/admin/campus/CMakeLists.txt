causeway_library(gateway_campus COLD
  SOURCES campus_api.cc exported.cc
  HEADERS campus_api.h exported.h
  DEPS cluster_node gateway_api
  PRIVATE_DEPS PkgConfig::json absl::strings gateway_mqtt core_shadow core_streaming)
