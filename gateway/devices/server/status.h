// What a gateway loop counts.
#pragma once

#include <cstdint>

#include "core/base/latency.h"
#include "core/message/submitter.h"
#include "gateway/access/identity/verdict.h"
#include "gateway/access/transport/status.h"
#include "gateway/devices/session/types.h"

namespace causeway::net {

struct ShardStatus : transport::AdmissionStatus, transport::ChannelStatus {
    session::Counters sessions;
    identity::AuthStatus auth;
    Pacing pacing;
    std::uint64_t accepted = 0;
    std::uint64_t left_lobby = 0;  // sockets that were never read, because their clients gave up
    std::uint64_t refused_full = 0;
    std::uint64_t websocket_refused = 0;  // ended before CONNACK: no upgrade, or bad frames
    std::uint64_t paused = 0;         // how often reading stopped because the core did not keep up
    std::uint64_t paused_unread = 0;  // how often it stopped because a client did not read
    std::uint64_t sent_twice = 0;     // Submitter::sent_twice()
    std::uint64_t seen_dropped = 0;   // SeenReports::dropped()
    LatencyCounts publish_latency;
    LatencyCounts login_latency;
    // Gauges: the current values.
    std::uint64_t lobby = 0;
    std::uint64_t connections = 0;
    std::uint64_t connection_bytes = 0;  // in memory, without TLS and data in flight
    std::uint64_t table_bytes = 0;       // of slots, timers and the history
    std::uint64_t unavailable = 0;       // 1: some set cannot be reached from this loop
    // Of ClientMemory.
    struct {
        std::uint64_t bytes = 0;
        std::uint64_t bytes_max = 0;
        std::uint64_t line = 0;
    } memory{};
};

}  // namespace causeway::net
