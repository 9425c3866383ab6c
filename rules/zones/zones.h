// The system's named time zones, as a table that does not change while the program runs. The names
// are listed once, from $TZDIR or /usr/share/zoneinfo, and a zone's file is read once, when it is
// first asked for. Any other name costs neither a read nor memory, so a payload may choose it.
// Any thread. Times are seconds since 1970; a local one counts as if its zone were UTC.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace causeway::rules {

struct ZoneOffset {
    std::int64_t seconds = 0;  // east of UTC
    std::string_view abbreviation;
};

class Zone {
public:
    virtual ~Zone() = default;

    [[nodiscard]] virtual std::string_view name() const = 0;
    [[nodiscard]] virtual ZoneOffset offset_at(std::int64_t time) const = 0;
    // A local time that occurs twice means the first. A skipped one has the offset from before.
    [[nodiscard]] virtual std::int64_t time_of(std::int64_t local) const = 0;
    // The first moment after `time` at which the clocks are changed.
    [[nodiscard]] virtual std::optional<std::int64_t> next_change(std::int64_t time) const = 0;
};

// A zone lives as long as the program. Null: there is none of this name, or its file is damaged.
[[nodiscard]] const Zone* find_zone(std::string_view name);

// Effect: lists the zones' names, if that has not been done. False: the system has no zones.
bool has_zones();

}  // namespace causeway::rules
