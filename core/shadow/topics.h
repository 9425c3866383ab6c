// The topics of a device's shadows and commands (docs/devices/shadows.md,
// docs/devices/commands.md). They begin with the device's key, and so are in its set. Pure; any
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::shadow {

enum class Area : std::uint8_t { kShadow, kCommands };
enum class Dialect : std::uint8_t { kNone, kAws, kTencent };

// What a product has turned on.
struct Features {
    bool shadows = false;
    bool commands = false;
    bool devices_set_desired = false;
    Dialect dialect = Dialect::kNone;
    bool presence_events = false;  // in the form of AWS

    [[nodiscard]] bool has(Area area) const { return area == Area::kShadow ? shadows : commands; }
    friend bool operator==(const Features&, const Features&) = default;
};
using FeaturesOf = std::function<Features(std::string_view product)>;

// The parts of "PRODUCT/NAME/$shadow/REST" or "PRODUCT/NAME/$commands/REST", as views.
struct Address {
    std::string_view product;
    std::string_view device;  // the device's key
    Area area{};
    std::string_view rest;  // may be empty
};
// Splits a topic or a filter into an Address; nullopt if it is not under $shadow or $commands.
[[nodiscard]] std::optional<Address> address_of(std::string_view topic);
// Whether the topic's product has its area on. Then only the hub and the device publish there.
[[nodiscard]] bool is_reserved(std::string_view topic, const FeaturesOf& features_of);

// The command id in the topic of a command's request; empty for any other topic.
[[nodiscard]] std::string_view id_of_request(const std::optional<Address>& address);
// On the topic of a request, this payload makes the device's connection ask its set what it may
// write. No client gets it. Under the id kWakeUpId, which no command can have, it stands for all.
inline constexpr std::string_view kWakeUp = R"({"waiting":true})";
// The first delivery to a resumed session that has subscribed to all requests of its device.
inline constexpr std::string_view kTakesAll = R"({"takes_all":true})";
inline constexpr std::string_view kWakeUpId = "get";
inline constexpr std::string_view kRequestLevel = "request";

// A topic between a session and the translator of another protocol. As a Response Topic it says
// that the publish must be a request. A PUBLISH to it has the encoded Answer for the next PUBACK.
inline constexpr std::string_view kAnswerTopic = "$answer";

// Whether `name` suits a shadow, a command, a command's id or a job: 1 to 64 of [A-Za-z0-9_.:-].
[[nodiscard]] bool is_name(std::string_view name);
// Whether the device's key makes exactly two topic levels.
[[nodiscard]] bool is_addressable(std::string_view device);

// `name` is empty for a device's unnamed shadow. `rest` is such as "update/accepted".
[[nodiscard]] std::string shadow_topic(std::string_view device, std::string_view name,
                                       std::string_view rest);
[[nodiscard]] std::string command_topic(std::string_view device, std::string_view id,
                                        std::string_view last);

}  // namespace causeway::shadow
