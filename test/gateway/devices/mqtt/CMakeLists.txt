causeway_test(gateway_mqtt_test
  SOURCES limits_test.cc malformed_test.cc property_test.cc publish_head_test.cc wire_cases_connect.cc
          wire_cases_publish.cc wire_test.cc
  DEPS gateway_mqtt core_message)
causeway_fuzz(mqtt_decode SOURCE decode_fuzz.cc DEPS gateway_mqtt)
