causeway_library(cluster_backup
  SOURCES backup_cut.cc backup_origin.cc backup_parts.cc backup_source.cc backup_taker.cc scrub.cc
  HEADERS backup_cut.h backup_origin.h backup_parts.h backup_source.h backup_taker.h scrub.h
  DEPS core_store cluster_members)
