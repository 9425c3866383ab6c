causeway_library(gateway_bridge
  SOURCES connection.cc flight.cc incoming.cc intake.cc outgoing.cc shared_connection.cc subscriptions.cc wire.cc
  HEADERS connection.h discard_watch.h flight.h incoming.h intake.h outgoing.h shared_connection.h subscriptions.h wire.h
  DEPS core_io core_message core_shadow gateway_mqtt rules_destination rules_kinds
  PRIVATE_DEPS certs gateway_auth rules_sink absl::strings OpenSSL::SSL)
