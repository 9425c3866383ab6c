causeway_library(core_store
  SOURCES batch_rows.cc keys.cc patient_file_system.cc private_file_system.cc queue_files.cc reclaimer.cc rocks_kv.cc rocks_snapshot.cc
          salvage.cc segment_files.cc segment_sweep.cc store.cc
  HEADERS store.h
  DEPS core_base core_state absl::function_ref
  PRIVATE_DEPS RocksDB::rocksdb-shared)
