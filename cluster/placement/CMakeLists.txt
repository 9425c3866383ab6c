causeway_library(cluster_placement
  DEPS cluster_control core_base)
