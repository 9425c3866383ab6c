#include "gateway/access/auth/naming.h"

#include "gateway/access/auth/hmac_login.h"

namespace causeway::auth {

std::string Naming::key_of(std::string_view name) const {
    const auto key = parse_device_key(name);
    if (product.empty()) {
        return key ? std::string(name) : device_key_of(name);
    }
    if (key && catalogue != nullptr && catalogue->products.contains(key->product)) {
        return std::string(name);
    }
    return is_device_name(name) ? std::string(product).append("/").append(name) : std::string();
}

}  // namespace causeway::auth
