causeway_library(rules_sql
  DEPS core_base)
