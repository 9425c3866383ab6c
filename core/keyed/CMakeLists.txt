causeway_library(core_keyed
  SOURCES catalog.cc codec.cc key.cc offline.cc summary.cc
  HEADERS catalog.h fields.h key.h model.h offline.h summary.h
  DEPS core_base)
