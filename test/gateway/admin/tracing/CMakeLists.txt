causeway_test(gateway_tracing_test SOURCES ring_test.cc schedule_test.cc story_test.cc DEPS gateway_tracing PkgConfig::json)
