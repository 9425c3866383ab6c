causeway_library(core_kafka
  SOURCES codec.cc
  HEADERS admin_fields.h admin_messages.h codec.h fields.h group_fields.h group_messages.h messages.h protocol.h
  DEPS core_base)
