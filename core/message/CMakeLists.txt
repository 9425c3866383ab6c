causeway_library(core_message
  DEPS core_base absl::any_invocable absl::inlined_vector absl::flat_hash_map absl::flat_hash_set absl::function_ref absl::hash absl::strings)
