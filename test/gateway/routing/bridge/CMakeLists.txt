causeway_test(gateway_bridge_test SOURCES bridge_test.cc rules_test.cc DEPS gateway_bridge rules_engine)
