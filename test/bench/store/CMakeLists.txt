causeway_microbenchmark(store_bench SOURCE store_bench.cc DEPS core_store benchmark::benchmark_main)
