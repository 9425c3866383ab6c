// What can be set about the gateway. Values only, so that the configuration can hold them without
// including loops and sockets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "gateway/clients/auth/admit.h"
#include "gateway/clients/auth/authenticate.h"
#include "gateway/clients/auth/callout.h"
#include "gateway/clients/auth/registry.h"
#include "gateway/clients/auth/strikes.h"
#include "gateway/clients/session/types.h"

struct ssl_ctx_st;

namespace causeway {
class Submitter;
}
namespace causeway::certs {
class PskTable;
}
namespace causeway::io {
class Loop;
}

namespace causeway::net {

class RefusalLog;

struct AuthOptions {
    std::shared_ptr<const auth::Settings> settings = std::make_shared<auth::Settings>();
    auth::StrikeLimits address_failures{300, 60'000, 60'000};
    auth::StrikeLimits identity_failures{10, 60'000, 60'000};  // of an identity from one address
    auth::StrikeLimits flapping{};                             // connections of a client id
    std::uint32_t lookup_timeout_ms = 4'000;
    unsigned slow_threads = 1;
    std::size_t slow_queue_max = 256;
    // Null: there are no devices here, and schemes refuse everybody.
    std::function<std::unique_ptr<auth::Registry>(io::Loop&, Submitter&)> make_registry;
    std::function<std::unique_ptr<auth::Callout>(io::Loop&)> make_callout;  // null: no callback
    std::function<std::uint64_t()> wall_s;  // null: the system's clock; seconds since 1970
    std::shared_ptr<RefusalLog> refusals;   // null: nothing is logged
};

// What a listener shows and whom it trusts; replaced while it runs.
struct ListenerTls {
    // Null: in the clear. With keys, io::accept_psk() was called.
    std::shared_ptr<ssl_ctx_st> context;
    std::shared_ptr<const certs::PskTable> psks;  // asked before the registry; null: none
};

struct ListenerOptions {
    std::string host = "127.0.0.1";
    std::uint16_t port = 0;
    std::shared_ptr<ssl_ctx_st> tls;              // as ListenerTls
    std::shared_ptr<const certs::PskTable> psks;  // as ListenerTls
    auth::ListenerPolicy policy;
    bool websocket = false;       // MQTT in WebSocket frames (MQTT 5.0 §6)
    bool proxy_protocol = false;  // a load balancer says first who the client is
    bool first = true;            // false: another loop of this gateway has the port already
    int backlog = 4096;           // connections the kernel holds until they are accepted
};

// Who gets in when many come at once; of one loop. docs/configuration.md, "Limits of the gateway".
struct AdmissionOptions {
    std::uint32_t accept_rate_max = 0;           // connections a second; 0: any
    std::uint32_t half_open_max = 2048;          // without CONNECT
    std::uint32_t tls_handshakes_max = 64;       // under way
    std::uint32_t connects_in_flight_max = 256;  // in the core without an answer
    std::uint32_t connect_queue_max = 16'384;    // CONNECTs that wait for these
    std::uint32_t address_rate_max = 0;          // connections a second from one address; 0: any
    std::uint32_t client_rate_max = 0;           // CONNECTs a second of one client id; 0: any
};

struct ShardOptions {
    session::Limits limits;
    std::uint32_t connections_max = 1'000'000;  // of this loop
    // The first clients wait in the kernel until the core takes their CONNECTs, so long at most.
    std::uint32_t core_wait_ms = 2'000;
    std::uint32_t output_bytes_max = 8U << 20;  // half as much again for answers
    std::uint32_t tls_handshakes_per_turn = 4;  // that go on in one turn of the loop
    AdmissionOptions admission;
    AuthOptions auth;
    std::uint64_t random = 1;
};

struct GatewayOptions {
    std::uint32_t loops = 1;
    // connections_max, half_open_max and accept_rate_max are of the whole gateway.
    ShardOptions shard;
    std::vector<ListenerOptions> listeners;
};

}  // namespace causeway::net
