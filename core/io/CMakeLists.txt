causeway_library(core_io
  DEPS core_base core_crypto core_tlsrecord absl::any_invocable absl::flat_hash_map absl::flat_hash_set absl::function_ref
  PRIVATE_DEPS PkgConfig::uv OpenSSL::SSL OpenSSL::Crypto wslay)
