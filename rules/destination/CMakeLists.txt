causeway_library(rules_destination
  SOURCES batch_writer.cc deadline.cc destination.cc pool.cc
  HEADERS batch_writer.h deadline.h destination.h pool.h
  DEPS core_base core_io core_message rules_kinds rules_sink
  PRIVATE_DEPS Threads::Threads)
