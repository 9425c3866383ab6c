causeway_library(gateway_http WARM
  SOURCES fast_json.cc json_body.cc openapi.cc patience.cc routes.cc system.cc
  HEADERS door.h fast_json.h json_body.h openapi.h patience.h routes.h system.h
  DEPS core_base core_message core_io gateway_access gateway_sqs PkgConfig::json
  PRIVATE_DEPS gateway_auth absl::strings OpenSSL::Crypto simdjson::simdjson)
