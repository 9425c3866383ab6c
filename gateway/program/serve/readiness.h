// Tells who waits for the hub where it listens (DATA/ports.json) and that it serves ("ready" in the
// log, and to systemd), each when it is true. Admin loop.
#pragma once

#include <cstdint>
#include <string>

#include "core/io/timer.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/api_server.h"

namespace causeway::root {

// So long the first clients wait for the core. Of a cluster's, another node may serve them.
[[nodiscard]] std::uint32_t core_wait_ms(const Config& config);

class Readiness {
public:
    // Both must outlive it.
    Readiness(io::Loop& loop, const Config& config);

    // Effect: what the run before has told is not there any more.
    void clear();
    // Effect: remembers where everything listens, for start(). `api`: null: there is none.
    void note_ports(const net::Gateway& gateway, const ApiServer* api);
    // Effect: tells it when clients are served or, at the latest, when they no longer wait. The
    // gateway runs; both must live as long as the loop runs.
    void start(net::Gateway& gateway, const ApiServer* api);

private:
    void look();
    void tell_ports();

    io::Loop& loop_;
    const Config& config_;
    std::string file_;
    std::string ports_;  // what it will hold
    net::Gateway* gateway_ = nullptr;
    const ApiServer* api_ = nullptr;
    MonoMs late_at_ = 0;
    bool told_ = false;
    io::Timer timer_;
};

}  // namespace causeway::root
