causeway_library(gateway_sealing COLD
  SOURCES keeper.cc progress.cc sweep.cc
  HEADERS keeper.h progress.h sweep.h
  DEPS core_base core_message core_io core_keyring cluster_control cluster_node gateway_api
  PRIVATE_DEPS PkgConfig::json absl::strings)
