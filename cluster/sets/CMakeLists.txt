causeway_library(cluster_sets
  DEPS core_base core_message core_queue core_keyed core_streaming core_raft core_state core_wal core_replica cluster_wire cluster_control
       cluster_client absl::any_invocable absl::flat_hash_map)
