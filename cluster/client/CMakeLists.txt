causeway_library(cluster_client
  DEPS core_base core_message core_queue core_io cluster_wire absl::any_invocable absl::flat_hash_map
       absl::flat_hash_set absl::function_ref)
