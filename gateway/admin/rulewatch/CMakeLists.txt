causeway_library(gateway_rulewatch COLD
  DEPS core_base gateway_calls core_io gateway_api gateway_router gateway_jobs rules_engine rules_runner
  PRIVATE_DEPS cluster_node core_curl PkgConfig::json absl::strings)
