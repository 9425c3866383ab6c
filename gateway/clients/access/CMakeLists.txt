causeway_library(gateway_access WARM
  SOURCES permit.cc registration.cc sign_in.cc token.cc
  HEADERS permit.h registration.h sign_in.h token.h
  DEPS core_base core_message gateway_auth absl::btree absl::flat_hash_map absl::flat_hash_set PRIVATE_DEPS core_streaming absl::strings PkgConfig::json)
