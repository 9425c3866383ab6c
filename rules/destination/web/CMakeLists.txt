causeway_library(rules_destination_web
  DEPS core_base core_crypto core_curl core_io rules_destination
  PRIVATE_DEPS rules_engine rules_sink absl::flat_hash_map absl::flat_hash_set absl::strings absl::time OpenSSL::Crypto)
