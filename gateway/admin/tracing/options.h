// The section `trace` of the configuration (docs/reference/configuration.md). Plain data.
#pragma once

#include <cstdint>
#include <string>

namespace causeway::tracing {

struct Options {
    std::uint32_t sample_one_in = 0;
    bool follow_traceparent = true;
    std::uint32_t messages_per_s_max = 1000;
    std::uint64_t ring_bytes = 32U << 20;
    std::string otlp_url;  // empty: there is no collector
    std::string otlp_ca_file;
    std::uint32_t otlp_timeout_ms = 10'000;
};

}  // namespace causeway::tracing
