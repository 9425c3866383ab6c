causeway_library(gateway_server
  DEPS core_base core_message core_queue core_io gateway_mqtt gateway_coap gateway_device_http gateway_dialect gateway_downloads gateway_session gateway_auth gateway_history gateway_identity gateway_transport
       absl::any_invocable absl::btree absl::flat_hash_map absl::function_ref Threads::Threads)
