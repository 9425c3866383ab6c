causeway_library(rules_destination
  SOURCES batch_writer.cc deadline.cc destination.cc pace.cc pool.cc times.cc
  HEADERS batch_writer.h deadline.h destination.h pace.h pool.h times.h
  DEPS core_base core_io core_message rules_kinds rules_sink absl::time
  PRIVATE_DEPS Threads::Threads)
