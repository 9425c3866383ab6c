causeway_library(gateway_rulewatch COLD
  SOURCES backfill_api.cc backfill_forms.cc canary_keeper.cc canary_verdict.cc failures.cc rule_watch.cc sink_kinds.cc sink_list.cc state_api.cc
  HEADERS backfill_api.h rule_watch.h
  DEPS core_base core_io gateway_api gateway_router gateway_upkeep rules_engine rules_runner
  PRIVATE_DEPS cluster_node core_curl PkgConfig::json absl::strings)
