causeway_test(gateway_listener_test
  SOURCES rights_test.cc topology_test.cc
  DEPS gateway_listener)
