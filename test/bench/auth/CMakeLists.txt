causeway_microbenchmark(bench_auth SOURCE auth_bench.cc DEPS gateway_auth benchmark::benchmark)
