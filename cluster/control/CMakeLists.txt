causeway_library(cluster_control
  SOURCES archives.h command.cc fields.h growth.cc machine.cc record_fields.h snapshot.cc
  HEADERS command.h growth.h machine.h model.h
  DEPS core_base core_message)
