add_executable(wal_bench wal_bench.cc)
causeway_precompile(wal_bench test)
target_include_directories(wal_bench PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(wal_bench PRIVATE core_wal benchmark::benchmark_main)
