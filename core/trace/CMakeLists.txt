causeway_library(core_trace
  DEPS core_base core_message)
