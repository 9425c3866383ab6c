causeway_library(rules_convert
  DEPS core_base
  PRIVATE_DEPS rules_engine absl::strings PkgConfig::re2 PkgConfig::yaml)
