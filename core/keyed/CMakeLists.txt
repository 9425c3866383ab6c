causeway_library(core_keyed
  DEPS core_base)
