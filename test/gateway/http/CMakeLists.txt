causeway_test(gateway_http_test
  SOURCES json_body_test.cc routes_test.cc
  DEPS gateway_http PkgConfig::json)
