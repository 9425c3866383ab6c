causeway_library(gateway_backup COLD
  SOURCES archive.cc certificates.cc create.cc files.cc folder.cc manifest.cc restore.cc restore_sets.cc
          new_store.cc recover.cc refill.cc replacement.cc survivor.cc survivors.cc standby_sets.cc
  HEADERS archive.h certificates.h create.h files.h folder.h manifest.h restore.h restore_sets.h
          new_store.h recover.h refill.h replacement.h survivor.h survivors.h standby_sets.h
  DEPS core_base cluster_node gateway_auth
  PRIVATE_DEPS OpenSSL::Crypto PkgConfig::json)
