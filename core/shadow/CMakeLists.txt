causeway_library(core_shadow
  DEPS core_base core_message PRIVATE_DEPS core_crypto absl::strings simdjson::simdjson)
