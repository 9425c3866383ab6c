causeway_test(core_store_test THREADS SECONDS 20 QUARTERS 2
  SOURCES backlog_test.cc kv_test.cc segments_test.cc shortage_test.cc snapshot_test.cc store_test.cc
  DEPS fault_disks core_store core_state core_base RocksDB::rocksdb-shared)
causeway_fuzz(snapshot_chunk SOURCE fuzz_snapshot_chunk.cc DEPS core_state)
