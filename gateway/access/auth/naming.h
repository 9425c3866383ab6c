// Which device a client means by the name that it logs in with: a user name, the identity of a
// pre-shared key, or the name in a certificate. Pure; any thread. docs/devices/users.md.
#pragma once

#include <string>
#include <string_view>

#include "gateway/access/auth/registry.h"

namespace causeway::auth {

struct Naming {
    std::string_view product{};            // the listener's product; empty: none
    const Catalogue* catalogue = nullptr;  // null: it is not known yet

    // The device key for a login name; empty: it can name no device. If the listener has no
    // product, the name is itself a key, in either notation. Otherwise it names a device of that
    // product, unless it begins with the name of a product and a slash.
    [[nodiscard]] std::string key_of(std::string_view name) const;
};

}  // namespace causeway::auth
