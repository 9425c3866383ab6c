causeway_test(gateway_broker_test SOURCES configs_test.cc connection_test.cc split_test.cc DEPS gateway_broker)
