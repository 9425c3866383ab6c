// Why a client is refused and what to do about it, in words for the program's log. The client
// itself is told less. Pure; any thread.
#pragma once

#include <string_view>

#include "gateway/clients/auth/authenticate.h"
#include "gateway/clients/auth/jwt.h"

namespace causeway::auth {

[[nodiscard]] std::string_view explain(Denial denial);
[[nodiscard]] std::string_view explain(JwtFault fault);
// What to do about a TLS handshake that failed; `reason` as io::TlsSession::error() says it. Empty:
// nothing more is known.
[[nodiscard]] std::string_view tls_remedy(std::string_view reason);

}  // namespace causeway::auth
