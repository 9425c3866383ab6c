// Why a client is refused and what to do about it, in words for the program's log. The client
// itself is told less. Pure; any thread.
#pragma once

#include <string_view>

#include "gateway/access/auth/authenticate.h"
#include "gateway/access/auth/jwt.h"

namespace causeway::auth {

// Explanations for refusals where the text of the Denial alone would mislead.
inline constexpr std::string_view kWhyPlainUserName =
    "its user name is not PRODUCT/NAME; to take plain user names, set listeners[].product";
inline constexpr std::string_view kWhyNoPassword = "it sent a user name, but no password";
inline constexpr std::string_view kWhyUsersNeedLevel =
    "listeners[].product needs format level 6; causeway cluster upgrade finish";
inline constexpr std::string_view kWhyUserOfAnother = "it is a user of another listener's product";

// Explains a refusal with kNoCredentials: returns one of the kWhy texts, or an empty one.
[[nodiscard]] std::string_view explain_missing(const Presented& presented, SchemeSet schemes,
                                               const Naming& naming);
[[nodiscard]] std::string_view explain(Denial denial);
[[nodiscard]] std::string_view explain(JwtFault fault);
// What to do about a TLS handshake that failed; `reason` as io::TlsSession::error() says it. Empty:
// nothing more is known.
[[nodiscard]] std::string_view tls_remedy(std::string_view reason);

}  // namespace causeway::auth
