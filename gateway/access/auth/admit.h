// Whether a listener lets a peer in at all, from what the transport knows of it, and which schemes
// it asks for. Pure.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/access/auth/permission.h"
#include "gateway/access/auth/product.h"

namespace causeway::auth {

struct ListenerPolicy {
    bool anonymous = false;  // peers that show nothing are welcome
    // Empty: a verified certificate is enough, or nothing if anonymous; there are no devices here.
    SchemeSet schemes;
    // For every session of the listener, behind those of device and product. Null: none; then a
    // session that is no device's may do everything if `anonymous`, else nothing.
    std::shared_ptr<const std::vector<Permission>> permissions;
    // In their place for a session that is no device's. Null: there are none.
    std::shared_ptr<const std::vector<Permission>> anonymous_permissions{};
    // A certificate of an unknown CA counts, as far as a record holds its fingerprint.
    bool pinned_certificates = false;
    bool filter_deliveries = false;            // as a product's, for sessions that are no device's
    std::string product{};                     // whose devices log in here as users; empty: none
    std::vector<std::string> user_products{};  // those that any listener of the node names
    // Its clients leave without a word, so their protocol bounds a device's connections by ending
    // the one that has been silent longest.
    bool replaces_idle = false;

    [[nodiscard]] bool is_of_users(std::string_view name) const {
        return std::ranges::find(user_products, name) != user_products.end();
    }
    [[nodiscard]] const std::shared_ptr<const std::vector<Permission>>& of_others() const {
        return anonymous_permissions != nullptr ? anonymous_permissions : permissions;
    }
};

[[nodiscard]] inline bool may_connect(const ListenerPolicy& policy, bool certificate_verified) {
    return policy.anonymous || !policy.schemes.empty() || certificate_verified;
}

}  // namespace causeway::auth
