causeway_test(gateway_bench_test
  SOURCES histogram_test.cc memory_test.cc outcome_test.cc plan_test.cc schedule_test.cc sequence_test.cc
  DEPS gateway_bench)

add_executable(causeway_bench_alone bench_main.cc)
causeway_precompile(causeway_bench_alone test)
target_link_libraries(causeway_bench_alone PRIVATE gateway_bench)
foreach(test mosquitto_test faulty_broker_test)
  add_test(NAME gateway_bench_${test}
           COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py $<TARGET_FILE:causeway_bench_alone>)
  set_tests_properties(gateway_bench_${test} PROPERTIES TIMEOUT 300)
endforeach()
