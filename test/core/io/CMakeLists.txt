causeway_test(core_io_test THREADS SECONDS 10
  SOURCES address_race_test.cc heap_test.cc http_check_test.cc http_parser_test.cc http_server_test.cc loop_test.cc
          scheduling_test.cc loopback_test.cc output_queue_test.cc periodic_trim_test.cc
          processors_test.cc proxy_header_test.cc tcp_test.cc timer_wheel_test.cc tls_hand_over_test.cc tls_psk_test.cc
          tls_record_limit_test.cc tls_stream_test.cc tls_test.cc websocket_test.cc
  DEPS core_io certs OpenSSL::SSL OpenSSL::Crypto)
causeway_fuzz(http_parser SOURCE http_parser_fuzz.cc DEPS core_io)
causeway_fuzz(websocket SOURCE websocket_fuzz.cc DEPS core_io)
causeway_fuzz(tls_peer SOURCE tls_peer_fuzz.cc DEPS core_io)
causeway_fuzz(tls_key_exchange SOURCE tls_key_exchange_fuzz.cc DEPS core_io)
