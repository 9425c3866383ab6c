causeway_test(gateway_queues_test SOURCES client_test.cc DEPS gateway_queues)
