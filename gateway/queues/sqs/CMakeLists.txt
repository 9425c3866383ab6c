causeway_library(gateway_sqs WARM
  DEPS core_base core_message core_crypto core_trace core_queue gateway_aws gateway_queues_client PkgConfig::json PRIVATE_DEPS gateway_auth absl::strings OpenSSL::Crypto)
