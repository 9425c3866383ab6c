causeway_library(gateway_live COLD
  SOURCES answers.cc figures.cc live.cc log_page.cc log_ring.cc meter.cc peers.cc session_api.cc sign_out_relay.cc
          stream_api.cc stream_text.cc taps.cc
  HEADERS live.h log_ring.h
  DEPS core_base core_message core_io cluster_node gateway_access gateway_api gateway_auth gateway_net
  PRIVATE_DEPS absl::strings PkgConfig::json)
