causeway_library(core_curl
  DEPS core_base core_io absl::any_invocable
  PRIVATE_DEPS absl::flat_hash_map CURL::libcurl OpenSSL::SSL OpenSSL::Crypto PkgConfig::uv)
