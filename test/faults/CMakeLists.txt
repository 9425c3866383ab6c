causeway_library(fault_disks
  SOURCES write_behind_disk.cc write_behind_file_system.cc
  HEADERS write_behind_disk.h write_behind_file_system.h
  DEPS core_store core_wal
  PRIVATE_DEPS RocksDB::rocksdb-shared)

add_library(power_cut OBJECT EXCLUDE_FROM_ALL power_cut.cc)
target_link_libraries(power_cut PUBLIC fault_disks)
causeway_compile_as(power_cut cold)
if(CAUSEWAY_FAULTS)
  target_link_libraries(causeway PRIVATE power_cut)
  target_link_libraries(causeway_next PRIVATE power_cut)
  add_executable(causeway_with_faults ALIAS causeway)
else()
  # The program as it is shipped, and these disks.
  add_executable(causeway_with_faults ${PROJECT_SOURCE_DIR}/gateway/program/cli/main.cc
                 ${PROJECT_SOURCE_DIR}/gateway/program/serve/process/program.cc)
  target_link_libraries(causeway_with_faults PRIVATE $<TARGET_PROPERTY:causeway,LINK_LIBRARIES> power_cut)
  causeway_needed_by(released causeway_with_faults)
  causeway_needed_by(heavy causeway_with_faults)
endif()

add_library(slow_sync MODULE slow_sync.cc)
target_compile_options(slow_sync PRIVATE -fno-sanitize=all)
target_link_options(slow_sync PRIVATE -fno-sanitize=all)
causeway_built_for(cluster slow_sync)
