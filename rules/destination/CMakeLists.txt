causeway_library(rules_destination
  DEPS core_base core_io core_message rules_kinds rules_sink absl::time
  PRIVATE_DEPS Threads::Threads)
