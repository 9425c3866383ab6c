// The topics and payloads by which a gateway device manages its sub-devices: the hub's own, and
// those of Tencent's gateways (docs/devices/sub-devices.md). Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/access/auth/device.h"
#include "gateway/devices/dialect/spoken.h"

namespace causeway::dialect {

// In one request, one notice, and one page of the hub's own list.
inline constexpr std::size_t kSubDevicesInMessageMax = 1'000;
// A publish to this topic only starts the notices of changes, as every other request does too.
inline constexpr std::string_view kWatchSubDevicesTopic = "$sub-devices/watch";

enum class SubDeviceResult : std::uint8_t {
    kOk,
    kNotBound,  // It is also the result for a device that does not exist.
    kDisabled,
    kNoPermissions,
    kFilteringGateway,
    kTooMany,
    kUnavailable,
    // The others are results of binding.
    kBadSignature,
    kUnknownMethod,
    kExpiredSignature,
    kBoundToOther,
};
// A word for the result, such as "not_bound".
[[nodiscard]] std::string_view name(SubDeviceResult result);

struct SubDeviceRequest {
    enum class Kind : std::uint8_t { kWatch, kOnline, kOffline, kList, kBind, kUnbind, kMalformed };
    struct Device {
        std::string key;
        SubDeviceResult result = SubDeviceResult::kOk;  // The driver fills it in.
        // The other members are the proof of a request to bind.
        std::string signed_text{};  // It is empty if the kind of proof is not supported.
        std::string signature{};
        std::uint64_t signed_at_s = 0;
    };

    Kind kind = Kind::kMalformed;
    bool is_tencents = false;
    std::string answer_topic;
    std::string token;  // The answer repeats it. For Tencent it is the request's type.
    std::string after;  // The list begins behind this key.
    std::string fault;  // It says why the request is malformed, or has failed as a whole.
    std::vector<Device> devices;
};

// Whether a topic or filter is one of these, for the device with this key.
[[nodiscard]] bool is_sub_device_topic(std::string_view gateway, shadow::Dialect dialect,
                                       std::string_view topic);
// Whether a filter that the driver serves is one of these.
[[nodiscard]] bool is_filter_of_sub_device_notices(std::string_view filter);

// Precondition: is_sub_device_topic().
[[nodiscard]] SubDeviceRequest read_sub_device_request(std::string_view gateway,
                                                       std::string_view topic,
                                                       std::string_view payload);
// Returns kOk if the device has signed this request to bind it. `record` is null if there is none.
[[nodiscard]] SubDeviceResult check_bind_proof(const SubDeviceRequest::Device& asked,
                                               const auth::Device* record, std::uint64_t now_s);
// The `devices` of a list are all that follow `after`. The topic is empty if no answer is due.
[[nodiscard]] Spoken sub_device_answer(const SubDeviceRequest& request);

enum class SubDeviceChange : std::uint8_t { kUnbound, kBound, kOffline };
// The notice that the hub has made this change. The topic is empty if the dialect has none.
[[nodiscard]] Spoken sub_device_notice(std::string_view gateway, shadow::Dialect dialect,
                                       SubDeviceChange change, std::span<const std::string> keys);

}  // namespace causeway::dialect
