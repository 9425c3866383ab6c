causeway_library(gateway_tracing COLD
  SOURCES exporter.cc gather.cc messages_api.cc otlp.cc ring.cc schedule.cc story.cc story_text.cc testimony.cc
          traces_api.cc tracing.cc verdict.cc
  HEADERS options.h ring.h tracing.h
  DEPS core_base core_curl core_message core_io cluster_node gateway_api
  PRIVATE_DEPS rules_sink PkgConfig::json absl::strings)
