causeway_library(gateway_http WARM
  DEPS core_base core_message gateway_calls gateway_json core_queue core_io gateway_tokens gateway_aws PkgConfig::json
  PRIVATE_DEPS gateway_auth absl::strings absl::time OpenSSL::Crypto simdjson::simdjson)
