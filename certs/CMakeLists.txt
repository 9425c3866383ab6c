causeway_library(certs COLD
  SOURCES authority.cc authority.h client_certificate.cc context.cc doubts.cc doubts.h files.cc files.h
          identity.cc issue.cc ledger.cc list.cc openssl.cc openssl.h peer_tls.cc psk_file.cc renew.cc revoke.cc
          server_name.cc server_tls.cc tickets.cc tickets.h trust.cc trust.h watch.cc
  HEADERS client_certificate.h context.h issue.h peer_tls.h psk_file.h server_name.h server_tls.h watch.h
  DEPS core_base absl::flat_hash_map
  PRIVATE_DEPS OpenSSL::SSL OpenSSL::Crypto)
