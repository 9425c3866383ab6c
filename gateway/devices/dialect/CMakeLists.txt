causeway_library(gateway_dialect
  DEPS core_base core_message core_shadow gateway_auth PRIVATE_DEPS PkgConfig::json)
