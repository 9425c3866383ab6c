causeway_test(gateway_kafka_test SOURCES configs_test.cc connection_test.cc split_test.cc DEPS gateway_kafka)
