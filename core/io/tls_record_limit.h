// The extension record_size_limit («RFC 8449»), by which a client with a small buffer says how much
// a record may hold. OpenSSL 3.0 knows only its forerunner, max_fragment_length («RFC 6066» §4).
#pragma once

struct ssl_ctx_st;

namespace causeway::io {

// Effect: the server sessions of this context keep to a client's limit, and fail a handshake that
// names less than 64 bytes. They confirm the extension, except in two cases in which they keep to
// it all the same after the handshake:
// - OpenSSL has confirmed a max_fragment_length, and a client must not be sent both.
// - The limit is at most 512 under TLS 1.3, where it covers the handshake, whose records OpenSSL
//   cannot make that small.
// Precondition: the context is for servers, and is not in use yet.
void honour_record_size_limit(ssl_ctx_st* context);

}  // namespace causeway::io
