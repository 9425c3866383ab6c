causeway_library(rules_zones
  PRIVATE_DEPS absl::time)
