causeway_test(core_replica_test THREADS SOURCES apply_thread_test.cc log_watch_test.cc replica_test.cc DEPS core_replica)
causeway_test(core_replica_snapshot_test
  SOURCES snapshot_install_test.cc snapshot_property_test.cc snapshot_transfer_test.cc
  DEPS core_replica sim_disk)
causeway_test(core_replica_set_state_test SOURCES costly_entries_test.cc set_state_test.cc DEPS core_replica state_rig)
