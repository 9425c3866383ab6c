causeway_library(core_keyring WARM
  SOURCES key.cc keyring.cc
  HEADERS key.h keyring.h
  DEPS core_base
  PRIVATE_DEPS OpenSSL::Crypto ZLIB::ZLIB absl::strings)
