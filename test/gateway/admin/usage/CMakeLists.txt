causeway_test(gateway_usage_test SOURCES usage_test.cc DEPS gateway_usage)
