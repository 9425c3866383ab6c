causeway_library(gateway_callout WARM
  DEPS core_base core_crypto core_io gateway_auth
  PRIVATE_DEPS absl::flat_hash_map core_curl core_message OpenSSL::Crypto PkgConfig::json)
