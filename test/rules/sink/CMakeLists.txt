causeway_test(
    rules_sink_test THREADS THREADS SOURCES file_sink_test.cc http_parts_test.cc http_sink_test.cc
    DEPS rules_sink core_io certs ZLIB::ZLIB)
