causeway_library(gateway_net
  SOURCES connection.cc connections.cc device_scram.cc fan_out.cc gateway.cc paused_line.cc queue_consumers.cc
          queue_feed.cc queue_leases.cc roster.cc session_checks.cc shard.cc shedding.cc sys_topics.cc translators.cc
  HEADERS connection.h connections.h device_scram.h fan_out.h gateway.h options.h paused_line.h queue_consumers.h
          queue_feed.h queue_leases.h roster.h session_checks.h shard.h shedding.h status.h stopwatch.h sys_topics.h
          translators.h
  DEPS core_base core_message core_io gateway_mqtt gateway_coap gateway_device_http gateway_session gateway_auth gateway_identity gateway_transport
       absl::any_invocable absl::btree absl::flat_hash_map absl::function_ref Threads::Threads)
