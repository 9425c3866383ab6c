causeway_library(gateway_json
  DEPS core_base
  PRIVATE_DEPS core_queue absl::time)
