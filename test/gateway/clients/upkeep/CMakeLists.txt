causeway_test(gateway_upkeep_test SECONDS 5 SOURCES keeper_test.cc DEPS gateway_upkeep cluster_sets core_state)
