causeway_library(gateway_live COLD
  DEPS core_base core_message core_crypto core_io core_curl cluster_node gateway_tokens gateway_api gateway_auth gateway_server
  PRIVATE_DEPS absl::strings PkgConfig::json)
