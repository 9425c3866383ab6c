// HTTP/1.1 requests and responses as values.
#include "core/io/http_message.h"

#include <algorithm>
#include <boost/beast/http/status.hpp>
#include <ostream>  // Beast's string_view needs the whole of it.

#include "core/base/digits.h"

namespace causeway::io {
namespace {

char lower_case(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

bool breaks_line(std::string_view text) {
    return std::any_of(text.begin(), text.end(),
                       [](char c) { return c == '\r' || c == '\n' || c == '\0'; });
}

}  // namespace

std::string_view error_code_of(int status) {
    constexpr std::pair<int, std::string_view> kCodes[] = {
        {401, "unauthorized"}, {403, "forbidden"}, {404, "not_found"}, {405, "unsupported"},
        {408, "too_slow"},     {409, "conflict"},  {412, "conflict"},  {413, "too_large"},
        {415, "unsupported"},  {429, "too_many"},  {431, "too_large"}, {501, "unsupported"},
        {503, "unavailable"},  {507, "full"}};
    for (const auto& [known, code] : kCodes) {
        if (known == status) {
            return code;
        }
    }
    return status < 500 ? "invalid" : "failed";
}

HttpResponse http_error(int status, std::string_view text) {
    HttpResponse response;
    response.status = status;
    response.body = "{\"error\":\"";
    for (const char c : text) {
        response.body += c == '"' || c == '\\' || static_cast<unsigned char>(c) < 0x20 ? '\'' : c;
    }
    response.body.append("\",\"code\":\"").append(error_code_of(status)).append("\"}\n");
    return response;
}

bool equals_ignoring_case(std::string_view a, std::string_view b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [](char x, char y) { return lower_case(x) == lower_case(y); });
}

std::optional<std::string_view> HttpRequest::header(std::string_view name) const {
    for (const auto& [key, value] : headers) {
        if (equals_ignoring_case(key, name)) {
            return value;
        }
    }
    return std::nullopt;
}

std::optional<std::string> HttpRequest::query_value(std::string_view name) const {
    std::string_view rest = query;
    while (!rest.empty()) {
        const std::string_view part = rest.substr(0, rest.find('&'));
        rest.remove_prefix(std::min(rest.size(), part.size() + 1));
        const std::size_t equals = part.find('=');
        if (percent_decode(part.substr(0, equals), true) == name) {
            return equals == std::string_view::npos ? std::string()
                                                    : percent_decode(part.substr(equals + 1), true);
        }
    }
    return std::nullopt;
}

std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space) {
    std::string decoded;
    decoded.reserve(text.size());
    return decode_percent(text, plus_is_space, decoded) ? std::optional(std::move(decoded))
                                                        : std::nullopt;
}

std::string http_response_head(const HttpResponse& response, bool keep_alive, bool endless) {
    namespace http = boost::beast::http;
    const auto reason = http::obsolete_reason(
        http::int_to_status(response.status > 0 ? static_cast<unsigned>(response.status) : 0U));
    constexpr std::size_t kUsualBytes = 160;
    std::string head;
    head.reserve(kUsualBytes);
    head.append("HTTP/1.1 ").append(std::to_string(response.status)).append(" ");
    head.append(reason.data(), reason.size());
    head += "\r\n";
    if (response.status >= 200 && response.status != 204) {
        if (!endless) {
            head += "Content-Length: " + std::to_string(response.body.size()) + "\r\n";
        }
        if (!response.content_type.empty() && !breaks_line(response.content_type)) {
            head.append("Content-Type: ").append(response.content_type).append("\r\n");
        }
    }
    if (response.status >= 200 && !keep_alive) {
        head += "Connection: close\r\n";
    }
    for (const auto& [name, value] : response.headers) {
        if (!breaks_line(name) && !breaks_line(value)) {
            head.append(name).append(": ").append(value).append("\r\n");
        }
    }
    head += "\r\n";
    return head;
}

}  // namespace causeway::io
