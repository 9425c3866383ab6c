causeway_library(gateway_registry COLD
  DEPS core_base core_message core_crypto core_io core_keyring certs cluster_control gateway_tokens gateway_auth absl::flat_hash_map
  PRIVATE_DEPS PkgConfig::json)
