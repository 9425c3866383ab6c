causeway_test(core_keyring_test SOURCES keyring_test.cc DEPS core_keyring absl::strings)
