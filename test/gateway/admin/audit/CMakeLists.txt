causeway_test(gateway_audit_test THREADS SOURCES log_test.cc DEPS gateway_audit)
