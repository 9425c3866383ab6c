// Writing and reading a date by a pattern, in a time zone. Internal to rules/engine. Times are
// seconds since 1970, and names are English.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "rules/engine/date_pattern.h"
#include "rules/zones/zones.h"

namespace causeway::rules {

// A named zone, or else a fixed offset.
struct TimeZone {
    const Zone* named = nullptr;
    std::int64_t offset_s = 0;  // east of UTC

    // Parses a zone such as Z, UTC, +08:00, -0330, +08, UTC+8 or Europe/Berlin.
    [[nodiscard]] static std::optional<TimeZone> of(std::string_view text);
    [[nodiscard]] ZoneOffset offset_at(std::int64_t time) const {
        return named != nullptr ? named->offset_at(time) : ZoneOffset{offset_s, {}};
    }
};

// What to say of a zone that is not known.
[[nodiscard]] std::string_view unknown_zone_text();

struct Moment {
    std::int64_t seconds = 0;
    std::int64_t ns = 0;
};

struct DateForm {
    std::string_view pattern;
    DateNotation notation = DateNotation::kPercent;
    TimeZone zone{};  // in reading, used only if the text names no zone
};

struct ReadDate {
    std::optional<Moment> moment;   // empty: the text is no date of this form
    std::string_view disagreement;  // if that is because its parts disagree, which ones do
};

// write_date() and read_date() return a part of the pattern that no date can use, or else empty.
// Effect: appends the date to `out`. Precondition: the year is 0 to 9999.
[[nodiscard]] std::string_view write_date(const DateForm& form, Moment moment, std::string& out);
[[nodiscard]] std::string_view read_date(const DateForm& form, std::string_view text,
                                         ReadDate& out);

}  // namespace causeway::rules
