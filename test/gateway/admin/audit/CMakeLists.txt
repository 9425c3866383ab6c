causeway_test(gateway_audit_test SOURCES log_test.cc DEPS gateway_audit)
