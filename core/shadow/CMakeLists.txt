causeway_library(core_shadow
  DEPS core_base core_message PRIVATE_DEPS absl::strings simdjson::simdjson)
