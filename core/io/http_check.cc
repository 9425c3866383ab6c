// What HTTP/1.1 asks of a request before anybody looks at what it wants.
#include "core/io/http_check.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <string_view>
#include <utility>

namespace causeway::io {
namespace {

template <std::size_t kCount>
bool is_one_of(std::string_view word, const std::array<std::string_view, kCount>& words) {
    return std::any_of(words.begin(), words.end(),
                       [word](std::string_view one) { return equals_ignoring_case(word, one); });
}

bool is_authority(std::string_view text) {
    return std::none_of(text.begin(), text.end(), [](char c) {
        const auto byte = static_cast<unsigned char>(c);
        return byte <= 0x20 || byte == 0x7F ||
               std::string_view("/\\?#@").find(c) != std::string_view::npos;
    });
}

void split_target(HttpRequest& request) {
    const std::size_t mark = request.target.find('?');
    request.path = request.target.substr(0, mark);
    request.query = mark == std::string::npos ? "" : request.target.substr(mark + 1);
}

// «http://hub:8080/v1/queues»: a client that takes this server for a proxy. False: no such target.
bool take_absolute_target(HttpRequest& request) {
    const std::size_t scheme = request.target.find("://");
    if (scheme == std::string::npos ||
        !is_one_of(std::string_view{request.target}.substr(0, scheme),
                   std::array<std::string_view, 2>{"http", "https"})) {
        return false;
    }
    const std::size_t begin = scheme + 3;
    const std::size_t end =
        std::min(request.target.find_first_of("/?", begin), request.target.size());
    const std::string authority = request.target.substr(begin, end - begin);
    if (authority.empty() || !is_authority(authority)) {
        return false;
    }
    for (auto& [name, value] : request.headers) {
        if (equals_ignoring_case(name, "Host")) {
            value = authority;
        }
    }
    request.target.erase(0, end);
    if (!request.target.starts_with('/')) {
        request.target.insert(0, "/");
    }
    split_target(request);
    return true;
}

}  // namespace

std::string_view objection_to_host(const HttpRequest& request) {
    const auto hosts =
        std::count_if(request.headers.begin(), request.headers.end(),
                      [](const auto& one) { return equals_ignoring_case(one.first, "Host"); });
    if (hosts > 1 || (hosts == 0 && !request.http_1_0)) {
        return "a request has one Host header";
    }
    return is_authority(request.header("Host").value_or("")) ? "" : "the Host header names no host";
}

std::optional<HttpResponse> objection_to(HttpRequest& request) {
    constexpr std::array<std::string_view, 7> kMethods = {"GET",    "HEAD",  "POST",   "PUT",
                                                          "DELETE", "PATCH", "OPTIONS"};
    if (std::find(kMethods.begin(), kMethods.end(), request.method) == kMethods.end()) {
        return http_error(501, "the method is not known");
    }
    if (const std::string_view objection = objection_to_host(request); !objection.empty()) {
        return http_error(400, objection);
    }
    const bool of_server = request.target == "*" && request.method == "OPTIONS";
    if (!request.target.starts_with('/') && !of_server && !take_absolute_target(request)) {
        return http_error(400, "the target is no path");
    }
    const std::string_view transfer = request.header("Transfer-Encoding").value_or("chunked");
    if (!is_one_of(transfer, std::array<std::string_view, 2>{"chunked", "identity"})) {
        return http_error(501, "the transfer coding is not known");
    }
    const std::string_view coding = request.header("Content-Encoding").value_or("");
    if (!request.body.empty() &&
        is_one_of(coding, std::array<std::string_view, 7>{"gzip", "x-gzip", "deflate", "br", "zstd",
                                                          "compress", "x-compress"})) {
        HttpResponse response = http_error(415, "the body must not be compressed");
        response.headers.emplace_back("Accept-Encoding", "identity");
        return response;
    }
    if (request.method == "HEAD") {
        request.method = "GET";
    }
    return std::nullopt;
}

std::string http_date(std::int64_t at_s) {
    thread_local std::optional<std::int64_t> last_s;
    thread_local std::array<char, 64> text{};
    if (std::exchange(last_s, at_s) == at_s) {
        return text.data();
    }
    constexpr std::array<const char*, 7> kDays = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
    constexpr std::array<const char*, 12> kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    const std::time_t at = at_s;
    std::tm date{};
    gmtime_r(&at, &date);
    std::snprintf(text.data(), text.size(), "%s, %02d %s %04d %02d:%02d:%02d GMT",
                  kDays.at(static_cast<std::size_t>(date.tm_wday)), date.tm_mday,
                  kMonths.at(static_cast<std::size_t>(date.tm_mon)), date.tm_year + 1900,
                  date.tm_hour, date.tm_min, date.tm_sec);
    return text.data();
}

}  // namespace causeway::io
