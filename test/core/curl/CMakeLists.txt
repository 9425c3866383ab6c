causeway_test(core_curl_test THREADS SOURCES client_test.cc url_test.cc DEPS core_curl core_io certs)
