causeway_test(core_trace_test SOURCES marker_test.cc traceparent_test.cc DEPS core_trace)
