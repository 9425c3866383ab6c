causeway_library(core_base
  PRIVATE_DEPS PkgConfig::xxhash ZLIB::ZLIB)
