causeway_test(gateway_rulewatch_test SOURCES rule_watch_test.cc DEPS gateway_rulewatch PkgConfig::json)
