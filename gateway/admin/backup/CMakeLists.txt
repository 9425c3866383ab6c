causeway_library(gateway_backup COLD
  DEPS core_base cluster_node gateway_auth
  PRIVATE_DEPS OpenSSL::Crypto PkgConfig::json absl::time)
