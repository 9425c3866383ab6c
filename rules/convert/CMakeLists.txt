causeway_library(rules_convert COLD
  SOURCES actions.cc blocks.cc calls.cc cloudformation.cc convert.cc exports.cc http_actions.cc jq.cc known_calls.cc
          names.cc operators.cc rewriter.cc samples.cc statement.cc yaml_blocks.cc
  HEADERS blocks.h convert.h
  DEPS core_base
  PRIVATE_DEPS rules_engine absl::strings PkgConfig::re2 PkgConfig::yaml)
