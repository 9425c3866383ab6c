causeway_test(core_base_test SOURCES calendar_test.cc encoding_test.cc latency_test.cc one_line_test.cc quantity_test.cc secret_file_test.cc shell_word_test.cc text_test.cc DEPS core_base)
