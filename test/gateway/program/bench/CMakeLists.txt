causeway_test(gateway_bench_test SECONDS 10
  SOURCES histogram_test.cc memory_test.cc outcome_test.cc plan_test.cc schedule_test.cc sequence_test.cc
  DEPS gateway_bench)

add_executable(causeway_bench_alone bench_main.cc ${PROJECT_SOURCE_DIR}/gateway/program/bench/cli.cc)
set_target_properties(causeway_bench_alone PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY})
causeway_built_for(tools causeway_bench_alone)
causeway_compile_as(causeway_bench_alone cold_test)
target_link_libraries(causeway_bench_alone PRIVATE gateway_bench)
foreach(test mosquitto_test faulty_broker_test)
  causeway_add_test(gateway_bench_${test} LONG tools SECONDS 30
    COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py $<TARGET_FILE:causeway_bench_alone>)
endforeach()
