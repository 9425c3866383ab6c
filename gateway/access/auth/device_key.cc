#include <algorithm>

#include "core/message/topic.h"
#include "gateway/access/auth/device.h"

namespace causeway::auth {

bool is_name(std::string_view name) {
    const auto known = [](char c) {
        return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
               c == '_' || c == '.' || c == ':' || c == '-';
    };
    return !name.empty() && name.size() <= kNameBytesMax &&
           std::all_of(name.begin(), name.end(), known);
}

bool is_device_name(std::string_view name) {
    for (std::size_t i = 0; i < name.size(); ++i) {
        const auto byte = static_cast<unsigned char>(name[i]);
        const bool c1 = i != 0 && name[i - 1] == '\xC2' && byte < 0xA0;  // U+0080 to U+009F
        if (byte < 0x20 || byte == 0x7F || c1) {
            return false;
        }
    }
    return !name.empty() && name.size() <= kDeviceNameBytesMax && valid_utf8(name);
}

std::string outer_blank(std::string_view name) {
    std::vector<std::string_view> blanks{" ", "\t", "\r", "\n"};
    blanks.insert(blanks.end(), kInvisibleSpaces.begin(), kInvisibleSpaces.end());
    for (const std::string_view blank : blanks) {
        if (name.starts_with(blank) || name.ends_with(blank)) {
            return name.starts_with(blank) ? "begins with a blank" : "ends with a blank";
        }
    }
    return {};
}

// As make_client_id() in gateway/devices/session/connect.cc makes them.
bool is_assigned_client_id(std::string_view client_id) {
    constexpr std::string_view kPrefix = "cw-";
    constexpr std::size_t kDigits = 24;
    return client_id.starts_with(kPrefix) && client_id.size() == kPrefix.size() + kDigits &&
           client_id.find_first_not_of("0123456789abcdefghijklmnopqrstuv", kPrefix.size()) ==
               std::string_view::npos;
}

std::optional<DeviceKey> parse_device_key(std::string_view key) {
    const std::size_t slash = key.find('/');
    if (slash == std::string_view::npos) {
        return std::nullopt;
    }
    const DeviceKey parts{key.substr(0, slash), key.substr(slash + 1)};
    return is_name(parts.product) && is_device_name(parts.name) ? std::optional(parts)
                                                                : std::nullopt;
}

bool is_plain_key(std::string_view key) {
    const std::size_t slash = key.find('/');
    return slash != std::string_view::npos && is_name(key.substr(0, slash)) &&
           is_name(key.substr(slash + 1));
}

}  // namespace causeway::auth
