// What the transport of one loop counts.
#pragma once

#include <cstdint>

namespace causeway::transport {

struct AdmissionStatus {
    std::uint64_t refused_address = 0;  // above address_rate_max
    std::uint64_t refused_client = 0;   // above client_rate_max
    std::uint64_t refused_busy = 0;     // CONNECT: the queue was full, or it waited too long
    std::uint64_t connects_queued = 0;  // how often a CONNECT had to wait
    std::uint64_t accept_pauses = 0;    // how often newcomers had to stay outside for a while
    std::uint64_t handshakes = 0;       // TLS handshakes begun
    // The remaining fields are current values, not totals.
    std::uint64_t half_open = 0;
    std::uint64_t connect_queue = 0;
    std::uint64_t connects_in_flight = 0;
    std::uint64_t online = 0;
    std::uint64_t handshakes_under_way = 0;
    std::uint64_t handshake_queue = 0;
};

struct ChannelStatus {
    std::uint64_t tls_failed = 0;
    std::uint64_t tls_resumed = 0;      // handshakes that resumed a TLS session
    std::uint64_t tls_psk = 0;          // handshakes that asked for a pre-shared key
    std::uint64_t tls_handed_over = 0;  // handshakes after which core/tlsrecord took over
    std::uint64_t tls_dismissed = 0;    // closed: not trusted any more, or of a date that is over
    std::uint64_t proxy_failed = 0;     // no PROXY header where one must be
    std::uint64_t bytes_in = 0;
};

}  // namespace causeway::transport
