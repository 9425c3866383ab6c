causeway_library(core_store
  DEPS core_base core_state absl::function_ref
  PRIVATE_DEPS RocksDB::rocksdb-shared)
