causeway_library(gateway_migrate COLD
  SOURCES draft.cc emqx.cc emqx_inputs.cc emqx_rules.cc erlang_terms.cc mosquitto.cc mosquitto_conf.cc mosquitto_files.cc
          mosquitto_options.cc
  HEADERS migrate.h
  DEPS core_base
  PRIVATE_DEPS core_message gateway_auth rules_convert absl::strings PkgConfig::json PkgConfig::re2)
