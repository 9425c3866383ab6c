causeway_library(gateway_registry COLD
  SOURCES ban.cc directory.cc loop_registry.cc
  HEADERS ban.h directory.h loop_registry.h
  DEPS core_base core_message core_io core_keyring cluster_control gateway_access gateway_auth absl::flat_hash_map
  PRIVATE_DEPS PkgConfig::json)
