causeway_library(core_streaming
  SOURCES batch.cc codec.cc compression.cc group.cc cursor.cc publish_topic.cc model.cc mqtt_record.cc
  HEADERS batch.h captures.h command.h compression.h cursor.h cursor_fields.h fields.h group.h group_fields.h model.h
          mqtt_record.h publish_topic.h query.h
  DEPS core_base core_message PRIVATE_DEPS PkgConfig::batches ZLIB::ZLIB)
