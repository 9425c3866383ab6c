causeway_test(gateway_api_test
  SOURCES documents/changes_test.cc devices/devices_list_test.cc devices/devices_test.cc guard/guard_test.cc messages_test.cc guard/refusals_test.cc documents/secrets_test.cc cluster/spread_test.cc nodes/whole_lists_test.cc
  DEPS gateway_api PkgConfig::json)
