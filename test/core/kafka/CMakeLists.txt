causeway_test(core_kafka_test SOURCES codec_test.cc DEPS core_kafka)
causeway_fuzz(kafka_request SOURCE request_fuzz.cc DEPS core_kafka core_streaming)
