#include "rules/sink/http_target.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <iterator>
#include <span>
#include <system_error>
#include <utility>

#include "core/base/digits.h"
#include "core/curl/url.h"
#include "rules/sink/delivery_ids.h"
#include "rules/sink/http_sink.h"

namespace causeway::rules {
namespace {

// Those that say how the request is framed, or that are ours.
bool reserved(std::string_view name) {
    for (const std::string_view one : {"host", "content-length", "transfer-encoding", "connection",
                                       "upgrade", "expect", "te", "trailer", "causeway-delivery"}) {
        if (io::equals_ignoring_case(name, one)) {
            return true;
        }
    }
    return false;
}

// A token of RFC 9110 §5.6.2.
bool header_name(std::string_view name) {
    constexpr std::string_view kSigns = "!#$%&'*+-.^_`|~";
    return !name.empty() && std::all_of(name.begin(), name.end(), [&](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
               kSigns.find(c) != std::string_view::npos;
    });
}

bool header_value(std::string_view value) {
    return std::none_of(value.begin(), value.end(), [](char c) {
        return (static_cast<unsigned char>(c) < 0x20 && c != '\t') || c == 0x7F;
    });
}

Result<> check_header(std::string_view name, std::string_view value) {
    if (!header_name(name) || reserved(name)) {
        return fail("the header '" + std::string(name) + "' cannot be set");
    }
    if (!header_value(value)) {
        return fail("the header '" + std::string(name) + "' holds a control character");
    }
    return {};
}

// Whether a segment of the path is "." or "..", also written with %2e.
bool climbs(std::string_view path) {
    path = path.substr(0, path.find('?'));
    while (!path.empty()) {
        const std::size_t slash = path.find('/');
        std::string_view segment = path.substr(0, slash);
        std::size_t dots = 0;
        while (!segment.empty() && (segment[0] == '.' || begins_no_case(segment, "%2e"))) {
            segment.remove_prefix(segment[0] == '.' ? 1 : 3);
            ++dots;
        }
        if (segment.empty() && (dots == 1 || dots == 2)) {
            return true;
        }
        path.remove_prefix(slash == std::string_view::npos ? path.size() : slash + 1);
    }
    return false;
}

Result<> check_url(const std::string& url) {
    // The text of an error must not show the URL: it may hold a secret.
    if ((!begins_no_case(url, "http://") && !begins_no_case(url, "https://")) ||
        !curl::parse_url(url)) {
        return fail("url: must begin with http:// or https:// and name a host");
    }
    if (url.find_first_of("# \t\r\n") != std::string::npos) {
        return fail("url: must not hold '#' or a blank");
    }
    return {};
}

Result<> check_file(std::string_view what, const std::string& path) {
    if (path.empty()) {
        return {};
    }
    std::FILE* file = std::fopen(path.c_str(), "rb");
    if (file == nullptr) {
        return fail(std::string(what) + ": cannot read " + path + ": " +
                    std::generic_category().message(errno));
    }
    std::fclose(file);
    return {};
}

}  // namespace

Result<HttpTarget> HttpTarget::make(const HttpSinkOptions& options) {
    HttpTarget target;
    auto url = resolve(options.url);
    if (!url) {
        return fail("url: " + url.error().message);
    }
    if (auto good = check_url(*url); !good) {
        return fail(good.error().message);
    }
    const std::size_t query = url->find('?');
    target.base_ = url->substr(0, query);
    target.query_ = query == std::string::npos ? "" : url->substr(query + 1);
    for (const auto& [what, path] :
         {std::pair("ca_file", &options.ca_file), std::pair("cert_file", &options.cert_file),
          std::pair("key_file", &options.key_file)}) {
        if (auto good = check_file(what, *path); !good) {
            return fail(good.error().message);
        }
    }
    target.method_ = options.method;
    for (const HttpSinkOptions::Header& header : options.headers) {
        auto value = resolve(header.value);
        if (!value) {
            return fail("header '" + header.name + "': " + value.error().message);
        }
        if (auto good = check_header(header.name, *value); !good) {
            return fail(good.error().message);
        }
        target.headers_.emplace_back(header.name, std::move(*value));
    }
    return target;
}

Result<std::string> HttpTarget::url_with(std::string_view path) const {
    if (!path.empty() && path[0] != '/' && path[0] != '?') {
        return fail("the path does not begin with '/'");
    }
    if (climbs(path)) {
        return fail("the path holds a segment '.' or '..'");
    }
    std::string url = base_;
    while (path.starts_with('/') && url.ends_with('/')) {
        url.pop_back();
    }
    for (const char c : path) {
        const auto byte = static_cast<unsigned char>(c);
        if (byte <= 0x20 || byte == 0x7F || c == '#') {
            return fail("the path holds a blank, '#' or a control character");
        }
        if (byte < 0x80) {
            url += c;
        } else {
            append_percent(c, url);
        }
    }
    if (!query_.empty()) {
        url += path.find('?') == std::string_view::npos ? '?' : '&';
        url += query_;
    }
    return url;
}

Result<curl::Call> HttpTarget::call(const HttpRequestView& request) const {
    curl::Call call;
    auto url = url_with(request.path);
    if (!url) {
        return fail(url.error().message);
    }
    call.url = std::move(*url);
    call.method = request.method.empty() ? method_ : std::string(request.method);
    if (!header_name(call.method)) {
        return fail("the method is none");
    }
    for (const HttpHeaderView& header : request.headers) {
        if (header.name == kIdProperty) {
            continue;  // It is sent as Delivery::id.
        }
        if (auto good = check_header(header.name, header.value); !good) {
            return fail(good.error().message);
        }
        call.headers.emplace_back(header.name, header.value);
    }
    // Whether one of the first `count` headers has this name.
    const auto has = [&](std::string_view name, std::size_t count) {
        return std::ranges::any_of(std::span(call.headers).first(count), [&](const auto& header) {
            return io::equals_ignoring_case(header.first, name);
        });
    };
    const std::size_t own = call.headers.size();
    std::ranges::copy_if(headers_, std::back_inserter(call.headers),
                         [&](const auto& header) { return !has(header.first, own); });
    if (!request.body.empty() && !has("content-type", call.headers.size())) {
        call.headers.emplace_back("Content-Type", "application/json");
    }
    return call;
}

}  // namespace causeway::rules
