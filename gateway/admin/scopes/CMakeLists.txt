causeway_library(gateway_scopes COLD
  DEPS core_base core_message core_io gateway_auth gateway_http gateway_tokens
  PRIVATE_DEPS PkgConfig::json absl::strings)
