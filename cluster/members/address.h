// Addresses of nodes as the control group has them: "HOST:PORT", "[::1]:7000". Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace causeway::node {

[[nodiscard]] std::string address_text(const std::string& host, std::uint16_t port);
// Returns the host and port of an address. The port is 0 if no node can be reached there.
[[nodiscard]] std::pair<std::string, std::uint16_t> split_address(std::string_view address);

}  // namespace causeway::node
