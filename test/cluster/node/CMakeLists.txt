causeway_test(cluster_streams_test SOURCES streams_test.cc DEPS cluster_node)
causeway_test(cluster_steward_test SOURCES steward_test.cc DEPS cluster_node)
causeway_test(cluster_control_node_test SOURCES control_test.cc upgrade_test.cc DEPS cluster_node)
causeway_test(cluster_loss_log_test SOURCES loss_log_test.cc DEPS cluster_node)
causeway_test(cluster_core_test
  SOURCES core_test.cc departures_test.cc exchange_test.cc news_backlog_test.cc snapshot_exchange_test.cc
  DEPS cluster_node)
causeway_test(cluster_disk_watch_test SOURCES disk_watch_test.cc DEPS cluster_node)
causeway_test(cluster_node_test THREADS SOURCES node_test.cc DEPS cluster_node)
causeway_test(cluster_pressure_test THREADS SOURCES pressure_test.cc DEPS cluster_node core_io certs)
