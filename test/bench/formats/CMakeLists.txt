add_executable(bench_formats formats_bench.cc)
target_link_libraries(bench_formats PRIVATE format_samples benchmark::benchmark)
