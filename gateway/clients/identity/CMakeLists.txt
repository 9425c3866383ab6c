causeway_library(gateway_identity
  SOURCES authenticator.cc conduct.cc memberships.cc refusal_log.cc slow_workers.cc
  HEADERS authenticator.h conduct.h memberships.h options.h product_counts.h psk_choices.h refusal_log.h slow_workers.h
          verdict.h
  DEPS core_base core_message core_io gateway_auth
       absl::any_invocable absl::btree absl::flat_hash_map Threads::Threads OpenSSL::Crypto)
