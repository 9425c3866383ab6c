causeway_test(gateway_transport_test SOURCES admission_test.cc lobby_test.cc rate_table_test.cc recheck_test.cc DEPS gateway_transport)
