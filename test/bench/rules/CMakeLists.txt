causeway_microbenchmark(bench_rules SOURCE rules_bench.cc DEPS rules_engine benchmark::benchmark_main)
