causeway_library(core_streaming
  DEPS core_base core_message PRIVATE_DEPS PkgConfig::batches ZLIB::ZLIB)
