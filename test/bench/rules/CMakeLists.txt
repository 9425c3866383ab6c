add_executable(bench_rules rules_bench.cc)
causeway_precompile(bench_rules test)
target_include_directories(bench_rules PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(bench_rules PRIVATE rules_engine benchmark::benchmark_main)
