causeway_library(gateway_sealing COLD
  DEPS core_base core_message core_queue core_io core_keyring cluster_control cluster_node gateway_api
  PRIVATE_DEPS PkgConfig::json absl::strings)
