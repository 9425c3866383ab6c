causeway_test(gateway_rulewatch_test SOURCES canary_verdict_test.cc rule_watch_test.cc DEPS gateway_rulewatch PkgConfig::json)
