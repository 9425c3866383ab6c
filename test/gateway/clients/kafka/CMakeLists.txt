causeway_test(gateway_kafka_test
  SOURCES rights_test.cc topology_test.cc
  DEPS gateway_kafka)
