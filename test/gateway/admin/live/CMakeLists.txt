causeway_test(gateway_live_test
  SOURCES live_test.cc
  DEPS gateway_live PkgConfig::json)
