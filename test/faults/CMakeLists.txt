causeway_library(fault_disks
  SOURCES write_behind_disk.cc write_behind_file_system.cc
  HEADERS write_behind_disk.h write_behind_file_system.h
  DEPS core_store core_wal
  PRIVATE_DEPS RocksDB::rocksdb-shared)

if(CAUSEWAY_FAULTS)
  add_library(power_cut OBJECT power_cut.cc)
  target_link_libraries(power_cut PUBLIC fault_disks)
  causeway_compile_as(power_cut cold)
  target_link_libraries(causeway PRIVATE power_cut)
  target_link_libraries(causeway_next PRIVATE power_cut)
endif()
