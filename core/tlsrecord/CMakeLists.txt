causeway_library(core_tlsrecord
  DEPS core_base absl::function_ref
  PRIVATE_DEPS OpenSSL::Crypto)
