// `causeway device list`: pages through GET /v1/devices, and prints the devices or their counts.
// `enable`, `disable` and `delete` page through the same search, and change what it finds.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace causeway::root {

struct EraseArguments;

struct LastSeenConditions {
    std::string since_ms;  // digits, as is the next; empty: not given
    std::string not_since_ms;
    bool ever = false;
    bool never = false;
};

struct DeviceListArguments {
    std::string api;
    std::string product;
    std::string after;
    std::vector<std::string> tags;  // conditions, as are the next two
    std::vector<std::string> reported;
    std::vector<std::string> desired;
    std::string shadow_name;
    LastSeenConditions seen;
    std::string expires_within;  // a span such as 30d; empty: not given
    std::string issuer;
    std::string gateway;
    std::uint32_t max = 100;
    bool online = false;
    bool offline = false;
    bool enabled = false;
    bool disabled = false;
    bool last_seen = false;
    bool count = false;
    bool all = false;
    bool json = false;
};

// Returns the exit status: 0, or 2 if a request failed, and stderr then says why.
int print_devices(const DeviceListArguments& arguments);

// Whether the arguments narrow the fleet.
[[nodiscard]] bool selects_devices(const DeviceListArguments& arguments);

// Effect: changes the devices that the arguments select, by a request with this `verb` and `body`.
// Without `yes` it first counts them and asks. Returns the exit status: 0, 1 if some devices were
// not changed, or 2 if a request failed.
int change_devices(const DeviceListArguments& arguments, const std::string& verb, bool yes,
                   const std::string& body = "{}");
// The same for an erasure.
int erase_devices(const DeviceListArguments& arguments, const EraseArguments& how, bool yes);

}  // namespace causeway::root
