causeway_library(rules_destination_kafka
  DEPS core_crypto core_trace core_kafka core_streaming rules_destination
  PRIVATE_DEPS certs absl::strings OpenSSL::Crypto)
