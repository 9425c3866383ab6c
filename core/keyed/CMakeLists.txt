causeway_library(core_keyed
  SOURCES codec.cc key.cc offline.cc summary.cc
  HEADERS fields.h key.h model.h offline.h summary.h
  DEPS core_base)
# Replicas on different processors must add to the same bits.
target_compile_options(core_keyed PRIVATE -ffp-contract=off)
