causeway_library(gateway_queues WARM
  SOURCES calls.cc catalog.cc document.cc message_parts.cc older_level.cc polls.cc spreader.cc
  HEADERS calls.h catalog.h client.h document.h message_parts.h older_level.h polls.h spreader.h
  DEPS core_base core_message absl::node_hash_map PRIVATE_DEPS core_keyring PkgConfig::json)
