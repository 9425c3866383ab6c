causeway_library(rules_destination_web
  SOURCES influxdb.cc line_protocol.cc s3.cc s3_protocol.cc web_client.cc
  HEADERS line_protocol.h s3_protocol.h stores.h web_client.h
  DEPS core_base core_curl core_io rules_destination
  PRIVATE_DEPS rules_engine rules_sink absl::flat_hash_map absl::flat_hash_set absl::strings absl::time OpenSSL::Crypto)
