causeway_library(core_crypto DEPS core_base PRIVATE_DEPS OpenSSL::Crypto)
