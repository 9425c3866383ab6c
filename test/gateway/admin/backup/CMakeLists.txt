causeway_test(gateway_backup_test SOURCES backup_test.cc DEPS gateway_backup)
