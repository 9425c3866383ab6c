causeway_library(core_replica
  SOURCES apply_thread.cc replica.cc set_state.cc snapshot_install.cc snapshot_receiver.cc
          snapshot_transfer.cc wal_reader.cc entry_steps.cc
  HEADERS apply_thread.h replica.h set_state.h snapshot_install.h snapshot_receiver.h snapshot_transfer.h
          wal_reader.h apply_watch.h entry_steps.h
  DEPS core_base core_message core_raft core_state core_wal absl::any_invocable absl::flat_hash_map
       Threads::Threads)
