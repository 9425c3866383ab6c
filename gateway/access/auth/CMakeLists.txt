causeway_library(gateway_auth
  DEPS core_base core_message core_crypto core_queue core_shadow gateway_json absl::any_invocable absl::btree
  PRIVATE_DEPS PkgConfig::argon2 PkgConfig::crypt absl::strings PkgConfig::json OpenSSL::Crypto)
