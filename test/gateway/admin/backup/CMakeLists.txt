causeway_test(gateway_backup_test SECONDS 15 SOURCES backup_test.cc DEPS gateway_backup)
