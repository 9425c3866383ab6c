// The options of listeners and of admission control.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/datagram_gate.h"
#include "core/io/web_origin.h"
#include "gateway/access/auth/admit.h"

struct ssl_ctx_st;

namespace causeway::certs {
class PskTable;
}

namespace causeway::transport {

// A listener's TLS certificate, keys and trusted issuers. They can be replaced while it runs.
struct ListenerTls {
    // Null: no TLS. If there are pre-shared keys, io::accept_psk() was called on the context.
    std::shared_ptr<ssl_ctx_st> context;
    std::shared_ptr<const certs::PskTable> psks;  // asked before the registry; null: none
};

// How much a listener's clients are sent at once. docs/devices/mqtt.md, "Small devices".
struct OutputLimits {
    // Plaintext bytes of a TLS record that fits 4 KiB with its header and any cipher's overhead.
    static constexpr std::uint32_t kJoinedBytesMax = 4'000;

    // 0: kJoinedBytesMax, or the size of the connection's longest message so far
    std::uint32_t tls_record_bytes_max = 0;
    std::uint32_t inflight_bytes_max = 0;  // unacknowledged by one client; 0: the protocol chooses
};

// The listener's type as the configuration names it.
[[nodiscard]] constexpr std::string_view type_of_listener(bool tls, bool websocket,
                                                          bool datagrams) {
    return datagrams   ? (tls ? "dtls" : "udp")
           : websocket ? (tls ? "wss" : "ws")
           : tls       ? "tls"
                       : "tcp";
}

struct ListenerOptions {
    std::string host = "127.0.0.1";
    std::uint16_t port = 0;
    std::shared_ptr<ssl_ctx_st> tls;              // as ListenerTls
    std::shared_ptr<const certs::PskTable> psks;  // as ListenerTls
    auth::ListenerPolicy policy;
    OutputLimits output{};
    bool websocket = false;       // the protocol in WebSocket frames (MQTT 5.0 §6)
    bool datagrams = false;       // UDP, or with `tls` DTLS
    DatagramGate gate{};          // of datagrams in the clear
    std::string translated{};     // what its clients speak in the place of MQTT: "http", "coap"
    bool proxy_protocol = false;  // a load balancer says first who the client is
    bool first = true;            // false: another loop of this gateway has the port already
    int backlog = 4096;           // connections the kernel holds until they are accepted
    // The listener's index among those that the loop's Driver serves. nullopt: it serves MQTT.
    std::optional<std::uint32_t> of_driver{};
    io::WebOrigins origins{};  // of the web pages that may use WebSocket or HTTP
};

// The admission limits of one loop. docs/reference/configuration.md, "Limits of the gateway".
struct AdmissionOptions {
    std::uint32_t accept_rate_max = 0;            // connections a second; 0: any
    std::uint32_t half_open_max = 2048;           // without CONNECT
    std::uint32_t tls_handshakes_max = 64;        // in progress
    std::uint32_t connects_in_flight_max = 1024;  // without an answer of the core
    std::uint32_t connect_queue_max = 16'384;     // CONNECTs that wait to be sent to the core
    std::uint32_t address_rate_max = 0;           // connections a second from one address; 0: any
    std::uint32_t client_rate_max = 0;            // CONNECTs a second of one client id; 0: any
    std::uint32_t lobby_max = 16'384;             // accepted, and not read yet
};

}  // namespace causeway::transport
