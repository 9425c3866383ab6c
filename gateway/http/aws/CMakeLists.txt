causeway_library(gateway_aws WARM
  DEPS core_base core_crypto core_queue PkgConfig::json
  PRIVATE_DEPS gateway_auth absl::strings OpenSSL::Crypto)
