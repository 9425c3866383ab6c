add_executable(bench_auth auth_bench.cc)
causeway_precompile(bench_auth test)
target_include_directories(bench_auth PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(bench_auth PRIVATE gateway_auth benchmark::benchmark)
