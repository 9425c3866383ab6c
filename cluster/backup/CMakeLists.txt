causeway_library(cluster_backup
  DEPS core_store cluster_members)
