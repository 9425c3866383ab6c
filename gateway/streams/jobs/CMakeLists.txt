causeway_library(gateway_jobs WARM
  DEPS core_base core_message core_streaming gateway_streams_client absl::flat_hash_map
  PRIVATE_DEPS OpenSSL::Crypto)
