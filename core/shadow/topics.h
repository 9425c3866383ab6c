// The topics of a device's shadows and commands (docs/shadows.md, docs/commands.md). They begin
// with the device's key, and so are in its set. Pure; any thread.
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

    [[nodiscard]] bool has(Area area) const { return area == Area::kShadow ? shadows : commands; }
    friend bool operator==(const Features&, const Features&) = default;
};
using FeaturesOf = std::function<Features(std::string_view product)>;

// The parts of "PRODUCT/NAME/$shadow/REST" or "PRODUCT/NAME/$commands/REST", as views.
struct Address {
    std::string_view product;
    std::string_view device;  // its key
    Area area{};
    std::string_view rest;  // may be empty
};
// Of a topic or a filter. Nothing: it has neither form.
[[nodiscard]] std::optional<Address> address_of(std::string_view topic);
// Its product has the area turned on. Then only the hub and the device itself publish there.
[[nodiscard]] bool is_reserved(std::string_view topic, const FeaturesOf& features_of);

// Between a session and the translator of another protocol. As a Response Topic it says that the
// publish must be a request. A PUBLISH to it has the encoded Answer for the PUBACK behind it.
inline constexpr std::string_view kAnswerTopic = "$answer";

// Of a shadow, a command, a command's id or a job: 1 to 64 of [A-Za-z0-9_.:-].
[[nodiscard]] bool is_name(std::string_view name);
// The key of a device that makes exactly two topic levels.
[[nodiscard]] bool is_addressable(std::string_view device);

// `name` is empty for a device's unnamed shadow. `rest` is such as "update/accepted".
[[nodiscard]] std::string shadow_topic(std::string_view device, std::string_view name,
                                       std::string_view rest);
[[nodiscard]] std::string command_topic(std::string_view device, std::string_view id,
                                        std::string_view last);

}  // namespace causeway::shadow
