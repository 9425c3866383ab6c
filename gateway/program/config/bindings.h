// Where a configuration has the hub listen. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "gateway/program/config/config.h"

namespace causeway::root {

struct Binding {
    std::string key;  // of the configuration
    Endpoint address;
    bool of_links = false;
    bool is_udp = false;
};

// The listeners, the API, registration and the links to other nodes, as far as they are used.
[[nodiscard]] std::vector<Binding> bindings_of(const Config& config);

// One line on the first two bindings that conflict; empty: there are none. Host names are compared
// as they are written.
[[nodiscard]] std::string port_given_twice(std::span<const Binding> bindings);

}  // namespace causeway::root
