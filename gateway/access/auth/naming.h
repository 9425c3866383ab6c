// Which device a client means by the name that it logs in with: a user name, the identity of a
// pre-shared key, or the name in a certificate. Pure; any thread. docs/users.md.
#pragma once

#include <string>
#include <string_view>

#include "gateway/access/auth/registry.h"

namespace causeway::auth {

struct Naming {
    std::string_view product{};            // that the listener names; empty: none
    const Catalogue* catalogue = nullptr;  // null: it is not known yet

    // Without a product, the name is a key in either way of writing it. With one, it is a device of
    // that product, unless it begins with the name of a product and a slash. Empty: it can be no
    // device.
    [[nodiscard]] std::string key_of(std::string_view name) const;
};

}  // namespace causeway::auth
