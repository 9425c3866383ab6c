causeway_library(gateway_identity
  SOURCES authenticator.cc conduct.cc known_logins.cc memberships.cc password_logins.cc refusal_log.cc slow_workers.cc
  HEADERS authenticator.h conduct.h known_logins.h memberships.h options.h password_logins.h product_counts.h psk_choices.h refusal_log.h slow_workers.h
          verdict.h
  DEPS core_base core_message core_io gateway_auth
       absl::any_invocable absl::btree absl::flat_hash_map Threads::Threads OpenSSL::Crypto)
