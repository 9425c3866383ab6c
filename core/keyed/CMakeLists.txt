causeway_library(core_keyed
  SOURCES codec.cc key.cc offline.cc summary.cc
  HEADERS fields.h key.h model.h offline.h summary.h
  DEPS core_base)
