// The id of a delivery to a sink. One to a destination carries it from the start, as the first user
// property of its request. Any other is named after its place in the outbox, and carries that id
// once it has left there undelivered, so that a redrive keeps it. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/message/body.h"

namespace causeway {

// The user property ":id" up to its value, as «MQTT 5.0 §2.2.2.2» encodes it.
inline constexpr std::string_view kCarriedIdHead{"\x26\0\3:id", 6};

[[nodiscard]] inline std::string id_in_outbox(std::uint64_t set, std::string_view sink,
                                              std::uint64_t n) {
    return std::to_string(set).append("/").append(sink).append("/").append(std::to_string(n));
}

// Empty: the request carries none.
[[nodiscard]] inline std::string_view carried_id(std::string_view request) {
    const std::string_view properties = parse_body(request).properties;
    if (!properties.starts_with(kCarriedIdHead)) {
        return {};
    }
    ByteReader in(properties.substr(kCarriedIdHead.size()));
    const std::size_t high = in.u8();
    return in.raw(high << 8U | in.u8());
}

// The request with `id`. It is unchanged if it carries an id already, or is no body.
[[nodiscard]] inline std::string with_carried_id(std::string_view request, std::string_view id) {
    const BodyView body = parse_body(request);
    if (body.both.data() == nullptr || !carried_id(request).empty()) {
        return std::string(request);
    }
    std::string properties(kCarriedIdHead);
    properties.push_back(static_cast<char>(id.size() >> 8U));
    properties.push_back(static_cast<char>(id.size()));
    std::string out(request.substr(0, request.size() - unmarked(request).size()));
    append_body(properties.append(id).append(body.properties), body.payload, out);
    return out;
}

}  // namespace causeway
