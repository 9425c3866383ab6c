causeway_microbenchmark(bench_formats SOURCE formats_bench.cc DEPS format_samples benchmark::benchmark)
