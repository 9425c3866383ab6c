causeway_library(gateway_sessions COLD
  SOURCES events.cc own_clients.cc presence.cc why.cc
          client_changes.cc client_reads.cc clients_api.cc handles.cc page.cc request.cc sets_link.cc
          loss_requests.cc topic_requests.cc view_json.cc
  HEADERS connected_page.h events.h own_clients.h presence.h why.h
          clients_api.h handles.h page.h request.h sets_link.h view_json.h
  DEPS core_base core_io gateway_api gateway_history gateway_net PkgConfig::json
  PRIVATE_DEPS absl::strings)
