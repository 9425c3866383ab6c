causeway_library(gateway_upkeep WARM
  SOURCES compaction.cc effects.cc feed.cc jobs.cc keeper.cc pass.cc task.cc
  HEADERS compaction.h effects.h feed.h jobs.h keeper.h options.h pass.h task.h
  DEPS core_base core_message core_streaming gateway_partitions absl::flat_hash_map
  PRIVATE_DEPS OpenSSL::Crypto)
