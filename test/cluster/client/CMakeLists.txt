causeway_test(cluster_client_test SOURCES streams_test.cc covers_test.cc news_backlog_test.cc pacer_test.cc
  DEPS cluster_client)
causeway_test(cluster_division_test SOURCES division_test.cc DEPS cluster_client test_gateway_session_device)
