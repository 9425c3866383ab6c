causeway_test(cluster_steward_test SOURCES steward_test.cc DEPS cluster_members)
causeway_test(cluster_members_test SOURCES control_test.cc upgrade_test.cc departures_test.cc DEPS cluster_members)
causeway_test(cluster_growth_test SOURCES growth_test.cc growth_advice_test.cc DEPS cluster_members)
