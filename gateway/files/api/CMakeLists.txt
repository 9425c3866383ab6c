causeway_library(gateway_files_api WARM
  DEPS gateway_calls gateway_http
  PRIVATE_DEPS core_crypto core_shadow gateway_files_store absl::strings)
