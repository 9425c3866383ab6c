causeway_microbenchmark(bench_mqtt_codec SOURCE codec_bench.cc DEPS gateway_mqtt benchmark::benchmark)
