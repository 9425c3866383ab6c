// Which nodes a certificate is good for. Whoever issues one and whoever checks one share this rule.
// Pure; any thread.
#pragma once

#include <string_view>

namespace causeway {

// `certified` is the certificate's CN behind «node:». It is one node's name, or ends in '*' and is
// then good for all names that begin alike, such as those that an orchestrator makes up.
[[nodiscard]] constexpr bool certifies_node(std::string_view certified, std::string_view name) {
    return certified.ends_with('*') ? name.starts_with(certified.substr(0, certified.size() - 1))
                                    : name == certified;
}

}  // namespace causeway
