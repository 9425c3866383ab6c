causeway_library(gateway_sessions COLD
  SOURCES events.cc own_clients.cc presence.cc why.cc
  HEADERS connected_page.h events.h own_clients.h presence.h why.h
  DEPS core_base core_io certs gateway_api gateway_history gateway_net PkgConfig::json)
