causeway_test(cluster_streams_test SOURCES streams_test.cc covers_test.cc news_backlog_test.cc pacer_test.cc
  DEPS cluster_streams)
causeway_test(cluster_division_test SOURCES division_test.cc DEPS cluster_streams test_gateway_session_device)
