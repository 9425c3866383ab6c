causeway_library(core_kafka
  DEPS core_base)
