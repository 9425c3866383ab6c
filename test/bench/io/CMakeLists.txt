causeway_microbenchmark(io_bench SOURCE io_bench.cc DEPS core_io certs OpenSSL::SSL benchmark::benchmark)
causeway_microbenchmark(tls_bench SOURCE tls_bench.cc DEPS core_io certs OpenSSL::SSL OpenSSL::Crypto benchmark::benchmark)
