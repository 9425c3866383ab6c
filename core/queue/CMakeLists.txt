causeway_library(core_queue
  DEPS core_base core_message)
