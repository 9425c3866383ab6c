causeway_library(rules_kinds
  DEPS core_base core_message)
