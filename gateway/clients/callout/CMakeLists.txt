causeway_library(gateway_callout WARM
  SOURCES http_callout.cc outage_log.cc
  HEADERS http_callout.h outage_log.h
  DEPS core_base core_io gateway_auth
  PRIVATE_DEPS absl::flat_hash_map core_curl OpenSSL::Crypto PkgConfig::json)
