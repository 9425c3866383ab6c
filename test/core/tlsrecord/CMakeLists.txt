causeway_test(core_tlsrecord_test
  SOURCES record_layer_test.cc vectors_test.cc
  DEPS core_tlsrecord OpenSSL::Crypto)
causeway_fuzz(tls_records SOURCE records_fuzz.cc DEPS core_tlsrecord OpenSSL::Crypto)
