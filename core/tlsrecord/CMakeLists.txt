causeway_library(core_tlsrecord
  SOURCES crypto.cc direction.cc record_layer.cc
  HEADERS crypto.h direction.h record_layer.h
  DEPS core_base absl::function_ref
  PRIVATE_DEPS OpenSSL::Crypto)
