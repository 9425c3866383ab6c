causeway_library(gateway_transport
  DEPS core_base core_message core_io certs gateway_auth gateway_history gateway_identity absl::flat_hash_map absl::flat_hash_set)
