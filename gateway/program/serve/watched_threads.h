// Which threads of a hub the watchdog asks for a sign of life. Main thread.
#pragma once

#include <cstddef>
#include <utility>

#include "cluster/node/node.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/serve/process/service_manager.h"
#include "gateway/program/serve/process/watchdog.h"
#include "gateway/program/serve/rules/sinks.h"

namespace causeway::root {

// All of them must outlive the watchdog's questions.
struct WatchedParts {
    node::Node& node;
    bool is_core = false;
    Sinks& sinks;
    net::Gateway& gateway;
    io::Loop& main_loop;
};

// Starts the watchdog. The threads that only write files are not watched, because a restart does
// not help a slow or full disk.
inline void watch_threads(Watchdog& watchdog, const WatchedParts& parts) {
    const std::size_t lanes = parts.node.lanes();
    for (std::size_t lane = 0; lane < lanes; ++lane) {
        watchdog.watch_pulse(lanes == 1 ? "the apply thread" : "an apply thread",
                             [parts, lane] { return parts.node.apply_pulse(lane); });
    }
    watchdog.watch(
        lanes == 1 && parts.is_core ? "the core loop" : "the core loop, a link loop or a lane",
        [parts](io::Task done) { parts.node.ping(std::move(done)); });
    watchdog.watch("a sink loop", [parts](io::Task done) { parts.sinks.ping(std::move(done)); });
    watchdog.watch("a gateway loop", [parts](io::Task done) {
        parts.gateway.status(parts.main_loop,
                             [done = std::move(done)](const net::ShardStatus&) mutable { done(); });
    });
    watchdog.start(watchdog_limit_ms());
}

}  // namespace causeway::root
