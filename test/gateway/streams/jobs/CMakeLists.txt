causeway_test(gateway_jobs_test SECONDS 5 SOURCES keeper_test.cc DEPS gateway_jobs cluster_sets core_state)
