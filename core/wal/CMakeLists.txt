causeway_library(core_wal
  DEPS core_base absl::btree absl::any_invocable Threads::Threads)
