causeway_library(gateway_migrate
  DEPS core_base
  PRIVATE_DEPS core_message gateway_auth rules_convert absl::strings PkgConfig::json PkgConfig::re2)
