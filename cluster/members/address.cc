#include "cluster/members/address.h"

#include <algorithm>
#include <charconv>
#include <system_error>

#include "cluster/control/model.h"

namespace causeway::node {

std::string address_text(const std::string& host, std::uint16_t port) {
    const bool v6 = host.find(':') != std::string::npos;
    return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

std::pair<std::string, std::uint16_t> split_address(std::string_view address) {
    const std::size_t colon = address.rfind(':');
    if (colon == std::string_view::npos || address.size() > control::kAddressBytesMax) {
        return {};
    }
    std::string_view host = address.substr(0, colon);
    const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
    host = bracketed ? host.substr(1, host.size() - 2) : host;
    const std::string_view digits = address.substr(colon + 1);
    std::uint16_t port = 0;
    const char* end = digits.data() + digits.size();
    const auto [at, fault] = std::from_chars(digits.data(), end, port);
    const bool sound = !host.empty() && fault == std::errc{} && at == end &&
                       (bracketed || host.find(':') == std::string_view::npos) &&
                       std::all_of(host.begin(), host.end(),
                                   [](char c) { return static_cast<unsigned char>(c) > ' '; });
    return sound && host != "0.0.0.0" && host != "::" ? std::pair(std::string(host), port)
                                                      : std::pair<std::string, std::uint16_t>{};
}

}  // namespace causeway::node
