causeway_library(gateway_rulewatch COLD
  SOURCES failures.cc rule_watch.cc sink_list.cc
  HEADERS rule_watch.h
  DEPS core_base core_io gateway_api gateway_router rules_engine rules_runner
  PRIVATE_DEPS cluster_node core_curl PkgConfig::json absl::strings)
