causeway_test(cluster_control_test
  SOURCES documents_test.cc encoding_test.cc machine_test.cc property_test.cc DEPS cluster_control)
causeway_fuzz(control SOURCE fuzz_control.cc DEPS cluster_control)
