causeway_test(rules_sql_test
  SOURCES sql/lexer_test.cc sql/parser_test.cc sql/round_trip_test.cc
  DEPS rules_sql)
causeway_test(rules_engine_test
  SOURCES engine/check_test.cc engine/evaluator_test.cc engine/events_test.cc engine/json_text_test.cc engine/random_test.cc
          engine/rule_set_test.cc engine/manual_test.cc engine/run_tests_test.cc
          engine/tools_test.cc engine/value_test.cc engine/definitions_test.cc engine/suspicions_test.cc
          engine/payloads_test.cc
          engine/validation_test.cc
  DEPS rules_engine)
causeway_test(rules_memory_test SOURCES engine/births_test.cc engine/memory_model_test.cc engine/memory_test.cc
  DEPS rules_engine absl::strings)
# The tables of cases in engine/cases; --rewrite writes what the code gives now into them.
causeway_test(rules_cases_test SOURCES engine/cases_test.cc DEPS rules_engine)
set(oracle ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/engine/python_oracle_test.py $<TARGET_FILE:causeway>)
causeway_add_test(rules_python_oracle_first COMMAND ${oracle} Numbers.test_prices_stay_as_they_are Numbers.test_rounding)
causeway_add_test(rules_python_oracle LONG rules SECONDS 10 COMMAND ${oracle})
causeway_add_test(rules_schema_oracle SECONDS 5
  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/engine/schema_oracle_test.py $<TARGET_FILE:causeway>)
# It replaces operator new, which the sanitizers have replaced already.
if(NOT CAUSEWAY_SANITIZE)
  causeway_test(rules_allocation_test LONG load SOURCES engine/allocation_test.cc DEPS rules_engine)
endif()
causeway_fuzz(rule_parser SOURCE rule_parser_fuzz.cc DEPS rules_engine)
causeway_fuzz(rule_evaluator SOURCE rule_evaluator_fuzz.cc DEPS rules_engine)
causeway_fuzz(payload_codecs SOURCE payload_codecs_fuzz.cc DEPS rules_engine)
causeway_test(rules_convert_test SOURCES convert/convert_test.cc convert/sink_actions_test.cc DEPS rules_convert rules_engine)
causeway_fuzz(rule_convert SOURCE convert/convert_fuzz.cc DEPS rules_convert rules_engine)
causeway_test(rules_destination_kafka_test SOURCES destination/kafka/session_test.cc destination/kafka/shipment_test.cc
  DEPS rules_destination_kafka)
