causeway_library(gateway_sqs WARM
  SOURCES definition.cc forms.cc messages.cc permissions.cc request.cc signature.cc text.cc
  HEADERS definition.h forms.h messages.h permissions.h problem.h request.h signature.h text.h
  DEPS core_base core_message gateway_queues PkgConfig::json PRIVATE_DEPS gateway_auth absl::strings OpenSSL::Crypto)
