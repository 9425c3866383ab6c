// The request to the operator's login service (docs/devices/devices.md, "The HTTP callback"). Its
// query and body may hold placeholders such as ${username}, with the names that EMQX gives them.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "gateway/access/auth/callout.h"

namespace causeway::callout {

using NamedTexts = std::vector<std::pair<std::string, std::string>>;

struct LoginRequest {
    bool get = false;      // The method is GET instead of POST, and there is no body.
    NamedTexts body{};     // empty: every value, under our name and under that of EMQX
    NamedTexts headers{};  // without placeholders
};

// What is wrong with the placeholders of a text; empty: nothing. A URL may have them only in its
// query, so that no client can choose the host or the path.
[[nodiscard]] std::string check_placeholders(std::string_view text);
[[nodiscard]] std::string check_url_placeholders(std::string_view url);

// Reads lines of the form "Name: value". The error names the line, and never shows its text.
[[nodiscard]] Result<NamedTexts> parse_headers(std::string_view text);

[[nodiscard]] std::string url_for(std::string_view url, const auth::CalloutQuestion& question);
// A JSON object, or nothing for GET.
[[nodiscard]] std::string body_for(const LoginRequest& request,
                                   const auth::CalloutQuestion& question);

}  // namespace causeway::callout
