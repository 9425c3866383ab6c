causeway_library(rules_convert COLD
  SOURCES actions.cc blocks.cc calls.cc cloudformation.cc convert.cc exports.cc foreign_sinks.cc http_actions.cc jq.cc
          known_calls.cc names.cc native.cc operators.cc rewriter.cc samples.cc sink_actions.cc statement.cc templates.cc
          writes.cc yaml_blocks.cc
  HEADERS blocks.h convert.h
  DEPS core_base
  PRIVATE_DEPS rules_engine absl::strings PkgConfig::re2 PkgConfig::yaml)
