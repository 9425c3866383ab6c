// Why a server found no cipher suite for a client. OpenSSL says «no shared cipher» also when both
// have a suite and the server lacks the certificate for it. Files of core/io only.
#pragma once

#include <string_view>

struct ssl_st;

namespace causeway::io {

// The explanation to append when a server's handshake has failed with «no shared cipher». Empty if
// the two lists of TLS 1.2 suites really have nothing in common. It is one of a few fixed texts,
// since the log limits its lines by their cause.
std::string_view suite_mismatch(ssl_st* ssl);

}  // namespace causeway::io
