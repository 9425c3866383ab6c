causeway_library(core_io
  SOURCES address.cc clock.cc descriptors.cc dtls.cc heap.cc http_check.cc http_connection.cc http_connection.h http_message.cc http_parser.cc
          http_server.cc loop.cc loop_state.h loopback.cc name_lookup.cc output_queue.cc precise_timer.cc proxy_header.cc scheduling.cc signals.cc
          tcp_connect.cc tcp_listener.cc tcp_stream.cc tcp_write.cc text_file.cc timer.cc timer_wheel.cc tls.cc
          tls_hand_over.cc tls_mismatch.cc tls_mismatch.h tls_peer.cc tls_psk.cc tls_record_limit.cc websocket.cc
          process.cc processors.cc tls_open_connections.h udp_listener.cc udp_socket.cc unsent.cc
  HEADERS address.h beat.h clock.h descriptors.h heap.h http_check.h http_message.h http_parser.h http_server.h loop.h loopback.h
          dtls.h name_lookup.h stream.h udp_listener.h udp_socket.h unsent.h
          mailbox.h output_queue.h precise_timer.h proxy_header.h scheduling.h signals.h tcp_listener.h tcp_stream.h text_file.h
          timer.h timer_wheel.h tls.h
          tls_hand_over.h tls_peer.h tls_psk.h tls_record_limit.h websocket.h process.h processors.h thread_name.h
  DEPS core_base core_tlsrecord absl::any_invocable absl::flat_hash_map absl::flat_hash_set absl::function_ref
  PRIVATE_DEPS PkgConfig::uv OpenSSL::SSL OpenSSL::Crypto wslay)
