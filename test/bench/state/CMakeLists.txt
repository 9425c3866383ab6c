causeway_microbenchmark(bench_state SOURCE state_bench.cc DEPS core_state benchmark::benchmark_main)
