// Makes OpenSSL spend less on the public keys of clients' certificates. Any thread. Internal to the
// module.
//
// OpenSSL decodes the key whenever it parses a certificate, and before 3.2 it goes through all
// algorithms and decoders of the library context for that. So handshakes get library contexts that
// offer only a part of what OpenSSL's default provider has. The cryptography is still that
// provider's. If OpenSSL is configured with another provider, such as that for FIPS, nothing here
// has an effect.
#pragma once

#include <openssl/types.h>

namespace causeway::certs {

// The library context for a server that verifies its clients. It has only the algorithms that a
// handshake can need, and decodes keys on P-256 more quickly. Null: OpenSSL's default serves as
// well.
[[nodiscard]] OSSL_LIB_CTX* lean_library();

// A ticket holds its client's certificate, which OpenSSL parses again to write a ticket and to read
// one, but whose key nobody uses then. Effect: until decode_keys_again(), this thread parses
// certificates without their keys, and can fetch no algorithm but a MAC.
void skip_decoding_keys();
void decode_keys_again();

}  // namespace causeway::certs
