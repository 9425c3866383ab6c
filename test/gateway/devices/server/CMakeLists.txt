causeway_test(gateway_server_test THREADS SECONDS 20 QUARTERS 3
  SOURCES client.cc early_bytes_test.cc fan_out_test.cc gateway_test.cc leave_test.cc local_core.cc tls_test.cc turns_test.cc
  DEPS gateway_server core_state certs OpenSSL::SSL)
causeway_test(gateway_authentication_test
  SOURCES authentication_test.cc client.cc local_core.cc lookups_test.cc
  DEPS gateway_server core_state certs OpenSSL::SSL)
causeway_test(gateway_queue_consumers_test SOURCES queue_consumers_test.cc DEPS gateway_server)
causeway_test(gateway_memory_rules_test SOURCES memory_rules_test.cc DEPS gateway_server)
causeway_test(gateway_paused_line_test SOURCES paused_line_test.cc DEPS gateway_server)
causeway_test(gateway_seen_reports_test SOURCES seen_reports_test.cc DEPS gateway_server)
