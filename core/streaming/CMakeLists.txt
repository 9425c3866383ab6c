causeway_library(core_streaming
  SOURCES batch.cc codec.cc compression.cc group.cc model.cc mqtt_record.cc publish_topic.cc
  HEADERS batch.h captures.h command.h compression.h fields.h group.h group_fields.h model.h mqtt_record.h publish_topic.h query.h
  DEPS core_base core_message PRIVATE_DEPS PkgConfig::batches ZLIB::ZLIB)
