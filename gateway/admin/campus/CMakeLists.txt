causeway_library(gateway_campus COLD
  DEPS core_queue cluster_node gateway_api
  PRIVATE_DEPS PkgConfig::json absl::strings gateway_mqtt core_shadow core_streaming)
