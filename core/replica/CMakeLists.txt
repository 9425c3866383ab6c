causeway_library(core_replica
  DEPS core_base core_message core_trace core_queue core_raft core_state core_wal absl::any_invocable absl::flat_hash_map
       Threads::Threads)
