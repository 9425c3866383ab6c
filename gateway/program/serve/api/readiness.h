// Announces where the hub listens (DATA/ports.json and GET /v1/listeners) and that it serves
// ("ready" in the log, and to systemd), each as soon as it is true. Admin loop.
#pragma once

#include <cstdint>
#include <string>

#include "core/io/timer.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/api/api_server.h"

namespace causeway::root {

// How long the first clients wait for the core. Shorter in a cluster, where another node may serve.
[[nodiscard]] std::uint32_t core_wait_ms(const Config& config);

class Readiness {
public:
    // `loop` and `config` must outlive this object.
    Readiness(io::Loop& loop, const Config& config);

    // Effect: removes the ports.json of the previous run.
    void clear();
    // Effect: remembers where everything listens, for start(), and adds the route that tells it.
    // `api` is null if there is none.
    void note_ports(const net::Gateway& gateway, const ApiServer* api, api::Routes& routes,
                    api::Questions& questions);
    // Effect: announces the hub once clients are served, or at the latest after core_wait_ms(). The
    // gateway must be running, and all arguments must live as long as the loop runs.
    void start(const registry::Directory& directory, net::Gateway& gateway, const ApiServer* api);

private:
    void look();

    io::Loop& loop_;
    const Config& config_;
    std::string file_;
    std::string ports_;  // the text of ports.json
    const registry::Directory* directory_ = nullptr;
    net::Gateway* gateway_ = nullptr;
    const ApiServer* api_ = nullptr;
    MonoMs late_at_ = 0;
    bool told_ = false;
    io::Timer timer_;
};

}  // namespace causeway::root
