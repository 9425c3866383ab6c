causeway_library(rules_convert COLD
  SOURCES actions.cc blocks.cc calls.cc convert.cc exports.cc jq.cc names.cc rewriter.cc samples.cc statement.cc
  HEADERS convert.h
  DEPS core_base
  PRIVATE_DEPS rules_engine absl::strings PkgConfig::re2)
