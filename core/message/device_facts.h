// What rules may know of the registered device that publishes. The gateway encodes it once for a
// connection and sends it with each publish. The leader logs it only for a second campus. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/encoding.h"

namespace causeway {

struct DeviceFacts {
    std::string_view product;
    std::string_view name;
    // A string for each name, and one for its value. For a sub-device the first name is empty,
    // which no tag's is, and its value is the gateway's key. So it goes wherever the tags are kept.
    std::string_view tags;
};

// Effect: takes the gateway off the front of DeviceFacts::tags. Returns its key; empty: none.
[[nodiscard]] inline std::string_view take_gateway(std::string_view& tags) {
    if (!tags.starts_with('\0')) {
        return {};
    }
    ByteReader in(tags.substr(1));
    const std::string_view gateway = in.string();
    tags = in.rest();
    return gateway;
}

inline void append_gateway(std::string_view gateway, std::string& tags) {
    if (!gateway.empty()) {
        ByteWriter(tags).string({});
        ByteWriter(tags).string(gateway);
    }
}

[[nodiscard]] inline std::string encode_device_facts(
    std::string_view product, std::string_view name,
    std::span<const std::pair<std::string, std::string>> tags, std::string_view gateway = {}) {
    std::string out;
    ByteWriter writer(out);
    writer.string(product);
    writer.string(name);
    append_gateway(gateway, out);
    for (const auto& [tag, value] : tags) {
        writer.string(tag);
        writer.string(value);
    }
    return out;
}

// The views point into `encoded`. The name is empty if `encoded` describes no device.
[[nodiscard]] inline DeviceFacts decode_device_facts(std::string_view encoded) {
    ByteReader in(encoded);
    const std::string_view product = in.string();
    const std::string_view name = in.string();
    return in.failed() ? DeviceFacts{} : DeviceFacts{product, name, in.rest()};
}

}  // namespace causeway
