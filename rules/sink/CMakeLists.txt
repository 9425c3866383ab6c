causeway_library(rules_sink
  DEPS core_base core_crypto core_trace core_curl core_message core_io absl::any_invocable absl::btree
  PRIVATE_DEPS OpenSSL::Crypto PkgConfig::uv Threads::Threads ZLIB::ZLIB)
