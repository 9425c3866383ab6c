causeway_library(core_raft
  DEPS core_base absl::inlined_vector absl::span)
