causeway_library(gateway_mqtt
  DEPS core_base core_message absl::inlined_vector)
