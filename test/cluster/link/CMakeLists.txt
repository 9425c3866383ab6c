causeway_test(cluster_link_test THREADS
  SOURCES calls_test.cc chaos_test.cc link_loops_test.cc links_test.cc names_test.cc refusal_test.cc tunnel_test.cc
  DEPS cluster_link certs OpenSSL::SSL OpenSSL::Crypto)
