causeway_library(core_curl
  SOURCES authorities.cc authorities.h client.cc exchange.cc exchange.h multi.cc multi.h url.cc
  HEADERS client.h url.h
  DEPS core_base core_io absl::any_invocable
  PRIVATE_DEPS absl::flat_hash_map CURL::libcurl OpenSSL::SSL OpenSSL::Crypto PkgConfig::uv)
