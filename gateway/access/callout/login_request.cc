#include "gateway/access/callout/login_request.h"

#include <algorithm>
#include <array>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <nlohmann/json.hpp>

#include "core/curl/url.h"

namespace causeway::callout {
namespace {

struct Placeholder {
    std::string_view name;      // EMQX's
    std::string_view own_name;  // also in the default body
    std::string auth::CalloutQuestion::* value;
};
constexpr std::array<Placeholder, 5> kPlaceholders = {{
    {"clientid", "client_id", &auth::CalloutQuestion::client_id},
    {"username", "user_name", &auth::CalloutQuestion::user_name},
    {"password", "password", &auth::CalloutQuestion::password},
    {"peerhost", "host", &auth::CalloutQuestion::host},
    {"cert_common_name", "certificate_name", &auth::CalloutQuestion::certificate_name},
}};

// Null: the text does not begin with a known placeholder.
const Placeholder* placeholder_at(std::string_view text) {
    const auto* found = std::ranges::find_if(kPlaceholders, [text](const Placeholder& one) {
        return text.starts_with("${" + std::string(one.name) + "}");
    });
    return found == kPlaceholders.end() ? nullptr : found;
}

// A placeholder within a client's value stays as it is.
std::string filled(std::string_view text, const auth::CalloutQuestion& question, bool escape) {
    std::string out;
    while (!text.empty()) {
        if (const Placeholder* one = text.front() == '$' ? placeholder_at(text) : nullptr) {
            out += escape ? curl::escape(question.*one->value) : question.*one->value;
            text.remove_prefix(text.find('}') + 1);
        } else {
            out += text.front();
            text.remove_prefix(1);
        }
    }
    return out;
}

std::string trimmed(std::string_view text) {
    std::string copy(text);
    absl::StripAsciiWhitespace(&copy);
    return copy;
}

}  // namespace

std::string check_placeholders(std::string_view text) {
    for (auto at = text.find("${"); at != std::string_view::npos; at = text.find("${", at + 1)) {
        if (placeholder_at(text.substr(at)) == nullptr) {
            return std::string(text.substr(at, text.substr(at).find('}'))) +
                   "} is none of ${clientid}, ${username}, ${password}, ${peerhost} and "
                   "${cert_common_name}";
        }
    }
    return "";
}

std::string check_url_placeholders(std::string_view url) {
    return url.find("${") < url.find('?') ? "may have placeholders only behind the ?"
                                          : check_placeholders(url);
}

Result<NamedTexts> parse_headers(std::string_view text) {
    const auto is_of_name = [](unsigned char c) {
        return absl::ascii_isalnum(c) || c == '-' || c == '_';
    };
    NamedTexts headers;
    for (std::size_t number = 1; !text.empty(); ++number) {
        const std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(text.size(), line.size() + 1));
        if (trimmed(line).empty()) {
            continue;
        }
        const std::size_t colon = std::min(line.find(':'), line.size() - 1);
        const std::string name = trimmed(line.substr(0, colon));
        const std::string value = trimmed(line.substr(colon + 1));
        const std::string place = "line " + std::to_string(number) + ": ";
        if (name.empty() || value.empty() || !std::ranges::all_of(name, is_of_name) ||
            !std::ranges::all_of(value, absl::ascii_isprint) ||
            value.find("${") != std::string::npos) {
            return fail(place + "must be NAME: VALUE, in ASCII and without placeholders");
        }
        if (!absl::EqualsIgnoreCase(name, "Content-Type")) {
            headers.emplace_back(name, value);
        } else if (!absl::StartsWithIgnoreCase(value, "application/json")) {
            return fail(place + "the Content-Type is always application/json");
        }
    }
    return headers;
}

std::string url_for(std::string_view url, const auth::CalloutQuestion& question) {
    return filled(url, question, true);
}

std::string body_for(const LoginRequest& request, const auth::CalloutQuestion& question) {
    if (request.get) {
        return "";
    }
    nlohmann::json body;
    for (const auto& [name, text] : request.body) {
        body[name] = filled(text, question, false);
    }
    if (request.body.empty()) {
        for (const Placeholder& one : kPlaceholders) {
            body[std::string(one.name)] = question.*one.value;
            body[std::string(one.own_name)] = question.*one.value;
        }
    }
    return body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace causeway::callout
