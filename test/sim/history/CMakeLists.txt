# The judges of histories, the program for scripts, and the tests that the judges are not asleep.
causeway_library(sim_history TEST
  SOURCES availability.cc delivery_check.cc json_lines.cc register_check.cc
          queue_check.cc queue_lease_check.cc queue_ledger.cc shadow_check.cc stream_check.cc
  HEADERS availability.h delivery_check.h event.h json_lines.h register_check.h
          queue_check.h queue_ledger.h queue_operation.h shadow_check.h stream_check.h
  DEPS core_base absl::flat_hash_map absl::flat_hash_set
  PRIVATE_DEPS simdjson::simdjson)

add_executable(history_check history_check.cc)
target_link_libraries(history_check PRIVATE sim_history)
foreach(area cluster heavy)
  causeway_needed_by(${area} history_check)
endforeach()

causeway_test(sim_history_test SECONDS 10
  SOURCES availability_test.cc delivery_check_test.cc json_lines_test.cc register_check_test.cc
          queue_check_test.cc shadow_check_test.cc stream_check_test.cc
  DEPS sim_history)

foreach(history good deleted)
  causeway_add_test(history_check_${history}
                    COMMAND history_check ${CMAKE_CURRENT_SOURCE_DIR}/data/${history}.jsonl --owed 2)
endforeach()
set_tests_properties(history_check_good PROPERTIES FAIL_REGULAR_EXPRESSION "FAIL")
set_tests_properties(history_check_deleted PROPERTIES
  PASS_REGULAR_EXPRESSION "FAIL acknowledged: id 2 ")
