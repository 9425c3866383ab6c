causeway_library(gateway_downloads
  DEPS core_base core_message core_shadow core_io gateway_translation gateway_dialect absl::any_invocable absl::flat_hash_map
  PRIVATE_DEPS PkgConfig::json)
