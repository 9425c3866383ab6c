causeway_library(gateway_translation
  DEPS core_base core_message core_shadow gateway_mqtt PRIVATE_DEPS absl::strings)
