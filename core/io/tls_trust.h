// Asks a newer TLS context whether it would still accept the peer of an open session, so that a new
// revocation list closes only the connections that it revokes. core/io knows nothing of CAs or
// lists: whoever makes a context gives it the function that does. Any thread.
#pragma once

#include <functional>

#include "core/io/tls.h"

namespace causeway::io {

// Returns whether `context` accepts one peer. It outlives the session.
using TrustCheck = std::function<bool(ssl_ctx_st* context)>;
using MakeTrustCheck = TrustCheck (*)(const TlsSession::Shown& shown);

// Effect: trust_check_of() uses `make` for the sessions of this context. Call it before the first.
void allow_trust_checks(ssl_ctx_st* context, MakeTrustCheck make);

// The check of an open session's peer. It accepts nothing if the peer has shown no certificate, or
// if the session's context allows no checks.
[[nodiscard]] TrustCheck trust_check_of(const TlsSession& session);

}  // namespace causeway::io
