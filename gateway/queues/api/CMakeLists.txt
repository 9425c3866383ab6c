causeway_library(gateway_queues_api WARM
  DEPS core_crypto gateway_aws core_io core_queue core_trace gateway_http gateway_queues_client gateway_sqs rules_engine
  PRIVATE_DEPS absl::strings)
