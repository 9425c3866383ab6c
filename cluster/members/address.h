// Addresses of nodes as the control group has them: "HOST:PORT", "[::1]:7000". Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace causeway::node {

[[nodiscard]] std::string address_text(const std::string& host, std::uint16_t port);
// The inverse; port 0: it is no address that a node can be reached at.
[[nodiscard]] std::pair<std::string, std::uint16_t> split_address(std::string_view address);

}  // namespace causeway::node
