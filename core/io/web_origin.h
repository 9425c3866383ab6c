// Which web pages may use a listener. A browser lets any page open a WebSocket or send a POST to
// any address, and names that page in the header Origin («RFC 6454» §7). Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::io {

struct HttpRequest;

// Such as "https://app.example.com". nullopt: every page is allowed.
using WebOrigins = std::optional<std::vector<std::string>>;

// True if the request has no Origin, or one on loopback, or one of `allowed`.
[[nodiscard]] bool is_from_allowed_page(const HttpRequest& request, const WebOrigins& allowed);

inline constexpr std::string_view kOriginIsNotAllowed =
    R"(this web page may not connect: add its origin to the listener's "origins")";

}  // namespace causeway::io
