causeway_library(gateway_bridge
  DEPS core_trace core_io core_message core_shadow gateway_mqtt rules_destination rules_kinds
  PRIVATE_DEPS certs gateway_auth rules_sink absl::strings OpenSSL::SSL)
