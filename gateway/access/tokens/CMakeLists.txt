causeway_library(gateway_tokens WARM
  DEPS core_base core_message core_crypto core_queue gateway_auth absl::btree absl::flat_hash_map absl::flat_hash_set PRIVATE_DEPS core_streaming absl::strings PkgConfig::json)
