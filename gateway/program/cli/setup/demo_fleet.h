// The simulated devices of `causeway demo`. They publish readings over MQTT and answer commands.
// Main thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/program/bench/options.h"

namespace causeway::root {

struct DemoDevice {
    const char* name;
    const char* site;
    const char* firmware;
    double celsius;  // The temperature swings around this mean,
    double swing;    // by so many degrees to each side.
    bool fahrenheit = false;
};

// Only the first exceeds the 30 degrees of the example rule high-temp, and it begins above them.
inline constexpr std::array kDemoDevices = {
    DemoDevice{"oven-1", "lyon", "2.1", 28, 5},
    DemoDevice{"oven-2", "graz", "2.1", 26, 2},
    DemoDevice{"press-1", "lyon", "2.0", 22, 1.5},
    DemoDevice{"chiller-1", "graz", "2.1", 6, 1},
    DemoDevice{"boiler-1", "graz", "1.4", 24, 3, true},
};

struct DemoFleet {
    std::string product;
    bench::ClientOptions address;  // Only its host, port and TLS files count.
    // One for each of kDemoDevices. Empty: they connect as clients that are no registered devices.
    std::vector<std::string> passwords;
    std::uint32_t seconds = 0;  // 0: until SIGINT or SIGTERM
};

// Returns the topic of the device's readings. The product's name keeps it apart from real devices.
[[nodiscard]] std::string demo_topic(const std::string& product, const DemoDevice& device);

// Runs the fleet, and returns how many readings the hub has acknowledged. It fails with one line if
// a device is refused, loses its connection, or gets no answer.
[[nodiscard]] Result<std::uint64_t> play_demo_fleet(const DemoFleet& fleet);

}  // namespace causeway::root
