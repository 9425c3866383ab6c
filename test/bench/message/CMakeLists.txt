causeway_microbenchmark(bench_message_trie SOURCE trie_bench.cc DEPS core_message benchmark::benchmark)
