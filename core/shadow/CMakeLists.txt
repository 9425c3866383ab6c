causeway_library(core_shadow
  SOURCES codec.cc reading.cc texts.cc topics.cc tree.cc
  HEADERS fields.h model.h reading.h texts.h topics.h tree.h
  DEPS core_base core_message PRIVATE_DEPS absl::strings simdjson::simdjson)
