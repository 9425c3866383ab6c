#include "core/io/web_origin.h"

#include <algorithm>

#include "core/io/http_message.h"
#include "core/io/loopback.h"

namespace causeway::io {
namespace {

// Empty for "null", which any page can send from a sandboxed frame.
std::string_view host_of_origin(std::string_view origin) {
    const std::size_t scheme = origin.find("://");
    if (scheme == std::string_view::npos) {
        return {};
    }
    origin.remove_prefix(scheme + 3);
    return origin.starts_with('[') ? origin.substr(1, origin.find(']') - 1)
                                   : origin.substr(0, origin.find(':'));
}

}  // namespace

bool is_from_allowed_page(const HttpRequest& request, const WebOrigins& allowed) {
    const auto origin = request.header("Origin");
    return !allowed || !origin || is_loopback(host_of_origin(*origin)) ||
           std::ranges::any_of(*allowed, [&origin](const std::string& one) {
               return equals_ignoring_case(one, *origin);
           });
}

}  // namespace causeway::io
