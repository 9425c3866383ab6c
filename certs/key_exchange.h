// Which key exchange a server takes from a client of TLS 1.3. OpenSSL calls this while it reads a
// ClientHello, on the thread of the handshake.
#pragma once

#include <openssl/types.h>

namespace causeway::certs {

// OpenSSL takes the first key that a client has sent. With P-384 or P-521, a handshake then holds
// up the loop several times as long as with X25519 or P-256. If the client knows one of those too,
// this confines the connection to them, at the price of a second hello. Nothing changes where the
// server's own key is as strong as P-384.
void prefer_cheap_key_exchange(SSL* ssl);

}  // namespace causeway::certs
