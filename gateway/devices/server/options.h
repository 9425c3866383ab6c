// What can be set about the gateway. Values only, so that the configuration can hold them without
// including loops and sockets.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "gateway/access/identity/options.h"
#include "gateway/access/transport/options.h"
#include "gateway/devices/session/types.h"

namespace causeway::net {

using AuthOptions = identity::AuthOptions;
using RefusalLog = identity::RefusalLog;
using AdmissionOptions = transport::AdmissionOptions;
using ListenerOptions = transport::ListenerOptions;
using ListenerTls = transport::ListenerTls;

// The limits are those of the whole node.
struct DownloadOptions {
    std::string url;  // at which devices reach the hub; empty: it is derived from the listeners
    std::uint64_t bytes_rate_max = 50'000'000;  // a second; 0: any
    std::uint64_t cache_bytes_max = 64U << 20U;
    std::uint32_t connections_max = 2'048;  // that get a file by HTTP at once
    std::uint64_t stall_timeout_ms = 300'000;
};

struct ShardOptions {
    session::Limits limits;
    std::uint32_t connections_max = 1'000'000;  // of all loops together
    // The longest that the first clients wait in the kernel for the core to take their CONNECTs.
    std::uint32_t core_wait_ms = 2'000;
    std::uint32_t output_bytes_max = 8U << 20;  // answers may exceed it by half
    // For all clients of the node, until Gateway::open() divides it; 0: a quarter of the memory.
    std::uint64_t memory_bytes_max = 0;
    std::uint32_t tls_handshakes_per_turn = 4;  // that advance in one turn of the loop
    std::uint32_t history_events_max = 4'096;
    std::string node_name;  // for the events that the sets keep
    AdmissionOptions admission;
    AuthOptions auth;
    std::uint64_t random = 1;
    trace::Recorder* recorder = nullptr;  // outlives the gateway; null: nothing is traced
};

struct GatewayOptions {
    std::uint32_t loops = 1;
    // half_open_max and accept_rate_max are of the whole gateway.
    ShardOptions shard;
    DownloadOptions downloads{};
    std::vector<ListenerOptions> listeners;
    std::uint32_t listen_backlog = 4096;  // of the listeners in the configuration
};

}  // namespace causeway::net
