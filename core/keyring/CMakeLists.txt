causeway_library(core_keyring WARM
  DEPS core_base core_crypto
  PRIVATE_DEPS OpenSSL::Crypto ZLIB::ZLIB absl::strings)
