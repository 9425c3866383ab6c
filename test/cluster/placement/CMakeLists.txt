causeway_test(cluster_placement_test SECONDS 10 SOURCES next_step_test.cc place_test.cc property_test.cc DEPS
                  cluster_placement)
