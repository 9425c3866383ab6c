causeway_library(rules_destination_kafka WARM
  SOURCES errors.cc kafka.cc link.cc scram.cc session.cc shipment.cc
  HEADERS errors.h kafka.h link.h scram.h session.h shipment.h
  DEPS core_kafka core_streaming rules_destination
  PRIVATE_DEPS certs absl::strings OpenSSL::Crypto)
