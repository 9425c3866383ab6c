causeway_test(certs_test SECONDS 10 SOURCES chain_test.cc cluster_trust_test.cc context_test.cc doubts_test.cc files_test.cc issue_test.cc issuer_test.cc peer_tls_test.cc psk_file_test.cc revoke_test.cc server_tls_test.cc
  DEPS certs OpenSSL::SSL OpenSSL::Crypto)
causeway_fuzz(signing_request SOURCE signing_request_fuzz.cc DEPS certs OpenSSL::SSL OpenSSL::Crypto)
