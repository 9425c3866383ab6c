// Which nodes a certificate is valid for, both when it is issued and checked. Pure; any thread.
#pragma once

#include <string_view>

namespace causeway {

// `certified` is the certificate's CN after «node:». It is one node's name, or ends in '*' and then
// matches all names with that prefix, such as those that an orchestrator generates.
[[nodiscard]] constexpr bool certifies_node(std::string_view certified, std::string_view name) {
    return certified.ends_with('*') ? name.starts_with(certified.substr(0, certified.size() - 1))
                                    : name == certified;
}

}  // namespace causeway
