// Sends this node's steps to an OTLP collector, one request at a time. Steps that wait for a later
// request stay in the ring, which bounds them. Admin loop.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/curl/client.h"
#include "core/io/timer.h"
#include "gateway/admin/tracing/ring.h"

namespace causeway::tracing {

struct ExportCounts {
    std::uint64_t exported = 0;  // spans
    std::uint64_t rejected = 0;  // spans
    std::uint64_t failures = 0;  // requests
};

class Exporter {
public:
    using Warn = std::function<void(const std::string& line)>;
    Exporter(io::Loop& loop, Ring& ring, const Options& options, std::string node, Warn warn);

    [[nodiscard]] const ExportCounts& counts() const { return counts_; }

private:
    void fill();
    void send();
    void take(const curl::Reply& reply);
    void complain(const std::string& what);

    io::Loop& loop_;
    Ring& ring_;
    std::string url_;
    std::string node_;
    Warn warn_;
    std::string body_;  // until the collector has taken or rejected it
    std::uint64_t spans_ = 0;
    std::uint64_t pause_ms_ = 0;  // before the next body
    std::uint64_t back_off_ms_ = 0;
    MonoMs quiet_until_ = 0;
    ExportCounts counts_;
    curl::Client client_;
    io::Timer timer_;
};

}  // namespace causeway::tracing
