causeway_test(gateway_api_test
  SOURCES changes_test.cc devices_list_test.cc devices_test.cc guard_test.cc messages_test.cc refusals_test.cc secrets_test.cc spread_test.cc whole_lists_test.cc
  DEPS gateway_api PkgConfig::json)
