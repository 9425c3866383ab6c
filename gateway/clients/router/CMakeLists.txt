causeway_library(gateway_router
  SOURCES failure_sampler.cc lane_router.cc rule_metrics.cc rules_router.cc rule_steps.cc
  HEADERS failure_sampler.h lane_router.h rule_metrics.h rules_router.h rule_steps.h
  DEPS core_base core_message rules_engine rules_sink gateway_mqtt)
