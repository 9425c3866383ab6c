causeway_library(gateway_shadows WARM
  DEPS core_crypto core_keyring core_shadow gateway_auth gateway_calls gateway_http
  PRIVATE_DEPS gateway_files_store)
