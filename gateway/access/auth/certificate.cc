#include "gateway/access/auth/certificate.h"

#include "gateway/access/auth/device.h"

namespace causeway::auth {

std::string named_device(const Certificate& certificate) {
    std::string_view named;
    for (const std::string_view uri : certificate.uris) {
        if (uri.starts_with(kDeviceUrn)) {
            if (!named.empty()) {
                return {};  // two names are none
            }
            named = uri;
        }
    }
    if (named.empty()) {
        named = certificate.common_name;
    } else {
        named.remove_prefix(kDeviceUrn.size());
    }
    return is_plain_key(named) ? std::string(named) : std::string();
}

std::optional<std::string_view> name_under(const Certificate& certificate, std::string_view urn) {
    for (const std::string_view uri : certificate.uris) {
        if (uri.starts_with(urn)) {
            return uri.substr(urn.size());
        }
    }
    return std::nullopt;
}

}  // namespace causeway::auth
