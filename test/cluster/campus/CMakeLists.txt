causeway_test(cluster_campus_test SOURCES content_test.cc roles_test.cc tail_test.cc DEPS cluster_campus)
