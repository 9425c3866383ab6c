causeway_microbenchmark(wal_bench SOURCE wal_bench.cc DEPS core_wal benchmark::benchmark_main)
