causeway_library(gateway_identity
  DEPS core_base core_message core_crypto core_io gateway_auth
       absl::any_invocable absl::btree absl::flat_hash_map Threads::Threads OpenSSL::Crypto)
