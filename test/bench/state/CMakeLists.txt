add_executable(bench_state state_bench.cc)
causeway_precompile(bench_state test)
target_include_directories(bench_state PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(bench_state PRIVATE core_state benchmark::benchmark_main)
