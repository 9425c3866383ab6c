causeway_library(gateway_files_store WARM
  DEPS core_base core_streaming gateway_calls gateway_streams_client
  PRIVATE_DEPS OpenSSL::Crypto absl::strings)
