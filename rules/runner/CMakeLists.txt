causeway_library(rules_runner
  SOURCES configure.cc dispatcher.cc dispatcher_read.cc held_deliveries.cc reach.cc runner.cc sink_health.cc
          sink_log.cc suspects.cc
  HEADERS breaker.h dispatcher.h held_deliveries.h reach.h runner.h sink_budget.h sink_health.h sink_log.h suspects.h
  DEPS core_base core_message core_io rules_engine rules_sink rules_destination absl::any_invocable absl::btree
       absl::flat_hash_map)
