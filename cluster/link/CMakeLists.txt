causeway_library(cluster_link
  DEPS core_base core_io cluster_wire absl::span)
