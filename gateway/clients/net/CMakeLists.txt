causeway_library(gateway_net
  SOURCES admission.cc authenticator.cc authenticator_grant.cc connection.cc device_scram.cc fan_out.cc gateway.cc listener_tls.cc queue_consumers.cc
          rate_table.cc recheck.cc refusal_log.cc shard.cc slow_workers.cc sys_topics.cc
  HEADERS authenticator.h connection.h device_scram.h gateway.h options.h product_counts.h queue_consumers.h rate_table.h refusal_log.h
          shard.h slow_workers.h sys_topics.h
  DEPS core_base core_message core_io gateway_mqtt gateway_session gateway_auth certs
       absl::any_invocable absl::btree absl::flat_hash_map absl::flat_hash_set Threads::Threads OpenSSL::Crypto)
