// `causeway device list`: pages through GET /v1/devices, and prints the devices or their counts.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace causeway::root {

struct DeviceListArguments {
    std::string api;
    std::string product;
    std::string after;
    std::vector<std::string> tags;  // conditions, as are the next two
    std::vector<std::string> reported;
    std::vector<std::string> desired;
    std::string shadow_name;
    std::string seen_since_ms;  // digits, as is the next; empty: not given
    std::string not_seen_since_ms;
    std::uint32_t max = 100;
    bool online = false;
    bool offline = false;
    bool enabled = false;
    bool disabled = false;
    bool seen = false;
    bool never_seen = false;
    bool last_seen = false;
    bool count = false;
    bool all = false;
    bool json = false;
};

// Returns the exit status: 0, or 2 if a request failed, and stderr then says why.
int print_devices(const DeviceListArguments& arguments);

}  // namespace causeway::root
