// A record as one line of InfluxDB's line protocol, and what a server's answer to such lines means.
// Pure; any thread. Source: docs/rules/influxdb.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/curl/client.h"
#include "rules/destination/destination.h"
#include "rules/destination/times.h"

namespace causeway::rules {

// VictoriaMetrics may drop the rest of a request after a line longer than this.
inline constexpr std::size_t kLineBytesMax = std::size_t{256} << 10U;
inline constexpr std::size_t kFieldNameBytesMax = 1'024;

// Servers agree on a line unless its record has a backslash, which JSON also has for a line break.
enum class LineDialect : std::uint8_t {
    // InfluxDB 1 and 2 keep a line break in a string. In a name, a backslash cannot be escaped.
    kInfluxDb,
    // VictoriaMetrics ends the line at a break in a string, and would take the rest for a point.
    kOther,
};

struct LineFormat {
    std::span<const std::string> integers;
    bool with_id = true;
    LineDialect dialect = LineDialect::kOther;
    TimeUnit time_unit = TimeUnit::kNone;
};

struct PointLine {
    std::string text;       // with its line end
    std::size_t shape = 0;  // a hash of the measurement, and of the fields' names and types
};

// Errors: the record is no point, or the dialect has no way to write one of its names.
[[nodiscard]] Result<PointLine> point_line(const Record& record, const LineFormat& format);

// The probe is no point, so it stores nothing. But a server reads it only if the login and the
// database are good, and its answer tells the dialect.
inline constexpr std::string_view kProbeLine = "causeway_checks_the_connection";

// Whether the server has read the probe as line protocol. VictoriaMetrics drops it silently.
[[nodiscard]] bool has_read_probe(const curl::Reply& reply);
[[nodiscard]] LineDialect dialect_of(const curl::Reply& to_probe);

// The server's message, without its middle if it is long: it may quote a line before it says why.
[[nodiscard]] std::string influx_words(const curl::Reply& reply);

}  // namespace causeway::rules
