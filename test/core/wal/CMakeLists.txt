causeway_test(core_wal_test THREADS SECONDS 25
  SOURCES crash_test.cc disk_test.cc enumeration_test.cc format_test.cc log_test.cc
          many_groups_test.cc recovery_test.cc writer_test.cc
  DEPS fault_disks core_wal sim_disk)
causeway_fuzz(wal_recovery SOURCE fuzz_wal_recovery.cc DEPS core_wal sim_disk)
