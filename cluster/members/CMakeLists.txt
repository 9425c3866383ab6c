causeway_library(cluster_members
  DEPS core_io core_keyring cluster_link cluster_placement cluster_sets)
