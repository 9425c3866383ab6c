causeway_test(gateway_alarms_test
  SOURCES conditions_test.cc judge_test.cc losses_test.cc state_test.cc
  DEPS gateway_alarms state_rig)
