# What holds for the records of all modules: their bytes, and their tables in docs/formats.
add_library(format_samples STATIC samples.cc backpressure_samples.cc campus_samples.cc cover_samples.cc
  keyed_samples.cc one_broker_samples.cc owner_samples.cc
  clock_samples.cc parking_samples.cc run_samples.cc seen_samples.cc shadow_samples.cc
  spread_samples.cc stream_samples.cc cursor_samples.cc trace_samples.cc user_samples.cc audience_samples.cc)
set_target_properties(format_samples PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY})
causeway_compile_as(format_samples cold_test)
target_link_libraries(format_samples PUBLIC cluster_campus cluster_wire core_replica)
causeway_test(formats_test SOURCES archives_test.cc golden_test.cc DEPS format_samples)

add_executable(format_tables format_tables.cc ${PROJECT_SOURCE_DIR}/gateway/program/serve/process/program.cc)
target_link_libraries(format_tables PRIVATE cluster_campus cluster_wire core_state core_wal gateway_http
                      gateway_queues_client rules_kinds gateway_program)
causeway_compile_as(format_tables cold_test)
causeway_add_test(formats_documented COMMAND format_tables ${PROJECT_SOURCE_DIR}/docs/formats)
