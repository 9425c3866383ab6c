causeway_library(gateway_mqtt
  SOURCES connect.cc decode.cc encode.cc property.cc publish.cc reason_code.cc session_end.cc subscribe.cc
  HEADERS codec.h connect.h decode.h encode.h packet.h property.h property_fields.h publish.h reader.h
          reason_code.h session_end.h subscribe.h types.h writer.h
  DEPS core_base core_message absl::inlined_vector)
