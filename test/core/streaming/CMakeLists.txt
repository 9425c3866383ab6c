causeway_test(core_batch_test SOURCES batch_test.cc DEPS core_streaming absl::strings)
