causeway_library(gateway_queues_client WARM
  DEPS core_base core_message gateway_calls core_queue absl::node_hash_map PRIVATE_DEPS core_keyring PkgConfig::json)
