causeway_library(cluster_control
  SOURCES campus.cc command.cc growth.cc machine.cc snapshot.cc
  HEADERS archives.h campus.h command.h fields.h growth.h machine.h model.h paused_sinks.h record_fields.h
  DEPS core_base core_message)
