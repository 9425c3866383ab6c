// Why a publish, a will or a subscription is denied, for the client's history. Pure; any thread.
#pragma once

#include <compare>
#include <cstdint>

namespace causeway::auth {

struct Objection {
    enum class Kind : std::uint8_t {
        kNone,        // nothing was denied
        kNotAllowed,  // no permission applies
        kDenied,      // a "deny" applies
        // For the next three, no permission applies, but an "allow" nearly does.
        kQos,
        kRetain,
        kTooWide,   // the "allow" covers only a part of the subscription
        kHubTopic,  // only the hub publishes there, whatever the permissions say
        kReserved,  // the topic is of a shadow or a command, and is no request of this device
    };
    // Whose permissions decided. The first three are in the order of Policy::compile(), reversed.
    enum class Source : std::uint8_t { kListener, kProduct, kDevice, kLogin };

    Kind kind = Kind::kNone;
    Source source = Source::kListener;
    std::uint8_t permission = 0;  // its position in the source's list, from 1; 0: none is named
    // What the client asked for.
    std::uint8_t qos = 0;
    bool retain = false;

    auto operator<=>(const Objection&) const = default;  // NOLINT(modernize-use-nullptr)
};

}  // namespace causeway::auth
