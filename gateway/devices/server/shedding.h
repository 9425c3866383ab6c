// Disconnects the clients of one loop, a few at a time, so that they connect to another gateway.
// Their sessions stay, and their wills are published. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "gateway/devices/server/connections.h"

namespace causeway::net {

enum class Shed : std::uint8_t {
    kToStop,       // with kServerShuttingDown
    kToRebalance,  // with kUseAnotherServer; peers over UDP stay, since they would not notice
};

class Shedding {
public:
    explicit Shedding(Connections& connections) : connections_(connections) {}

    // Effect: closes up to `count` connections that are online, first those that wait for no
    // answer. Returns how many.
    std::size_t shed(std::size_t count, Shed why);

private:
    Connections& connections_;
    std::size_t next_slot_ = 0;
};

}  // namespace causeway::net
