causeway_library(rules_runner
  DEPS core_base core_message core_trace core_queue core_io rules_engine rules_sink rules_destination absl::any_invocable absl::btree
       absl::flat_hash_map)
