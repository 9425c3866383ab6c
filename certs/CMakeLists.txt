causeway_library(certs COLD
  DEPS core_base absl::flat_hash_map
  PRIVATE_DEPS absl::strings OpenSSL::SSL OpenSSL::Crypto)
