causeway_test(cluster_node_test THREADS SOURCES node_test.cc batch_reader_test.cc DEPS cluster_node)
causeway_test(cluster_pressure_test THREADS SOURCES pressure_test.cc DEPS cluster_node core_io certs)
causeway_test(cluster_growing_test THREADS SOURCES growing_test.cc DEPS cluster_node)
