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
inline constexpr std::string_view kWhyUserOfAnother = "it is a user of another listener's product";
inline constexpr std::string_view kWhyOtherProduct =
    "a token or the login service names a device outside listeners[].product";
inline constexpr std::string_view kWhyNoSuchProduct =
    "its name begins with no product; for plain names, set listeners[].product";
inline constexpr std::string_view kWhyOwnCredentials =
    "a token or the login service names a record that has credentials of its own";
inline constexpr std::string_view kWhyNamedByClientId =
    "its certificate names no device, so its client id must";
inline constexpr std::string_view kWhyNotPinned = "its device's record lacks its certificate";
inline constexpr std::string_view kWhyServiceNotAsked =
    "auth.http_url was not asked, since the scheme password took its login; give it a listener "
    "that has http and not password in listeners[].auth";

// Explains the refusal of a login by kPassword: returns kWhyServiceNotAsked if the client seems
// meant for the login service, and else an empty text. `device` is null if it has no record.
[[nodiscard]] std::string_view explain_password(Denial denial, SchemeSet of_listener,
                                                const Product* product, const Device* device);
// Explains a refusal with kNoCredentials: returns one of the kWhy texts, or an empty one.
[[nodiscard]] std::string_view explain_missing(const Presented& presented, SchemeSet schemes,
                                               const Naming& naming);
[[nodiscard]] std::string_view explain(Denial denial);
[[nodiscard]] std::string_view explain(JwtFault fault);
// What to do about a TLS handshake that failed; `reason` as io::TlsSession::error() says it. Empty:
// nothing more is known.
[[nodiscard]] std::string_view tls_remedy(std::string_view reason);

}  // namespace causeway::auth
