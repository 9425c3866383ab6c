causeway_test(cluster_streams_test SOURCES streams_test.cc news_backlog_test.cc pacer_test.cc DEPS cluster_streams)
