causeway_test(rules_dispatcher_test SECONDS 20
  SOURCES dispatcher_property_test.cc dispatcher_test.cc pace_test.cc suspects_test.cc
  DEPS rules_runner)
causeway_test(rules_runner_test THREADS
  SOURCES destinations_test.cc reach_test.cc runner_test.cc sink_log_test.cc
  DEPS rules_runner rules_sink core_io certs)
