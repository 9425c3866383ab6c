// The two notations for the form of a date, read into the same pieces: that of strftime (%Y-%m-%d),
// which EMQX has, and that of Java (yyyy-MM-dd), which AWS has. Internal to rules/engine; pure.
#pragma once

#include <cstdint>
#include <string_view>

#include <absl/functional/function_ref.h>

namespace causeway::rules {

enum class DateNotation : std::uint8_t { kPercent, kLetters };

enum class DatePart : std::uint8_t {
    // Numbers.
    kYear,
    kYearOf2000,  // the year's last two digits, read as 2000 to 2099
    kYearOf1969,  // the year's last two digits, read as 1969 to 2068
    kMonth,
    kDay,
    kDayOfYear,
    kHour,      // 0 to 23
    kHourTo24,  // from 1
    kHourTo11,  // from 0
    kHourTo12,  // from 1
    kMinute,
    kSecond,
    kWeekday,            // Monday is 1, and Sunday 7
    kWeekdayFromSunday,  // Sunday is 0
    kWeek,               // of ISO 8601
    kYearOfWeek,
    kFraction,
    kEpoch,
    // Words. With a width of 3 they are cut to three letters.
    kMonthName,
    kDayName,
    kHalfOfDay,
    kSmallHalfOfDay,
    kEra,
    // The width of an offset is 1 for +08, 2 for +0800, 3 for +08:00, and 4 for +08:00:00.
    kOffset,
    kOffsetOrZ,
    kZoneAbbreviation,
    kZoneName,
    kLiteral,
    kUnknown,
};

struct DatePiece {
    DatePart part = DatePart::kUnknown;
    int width = 0;
    char fill = '0';
    std::string_view text{};  // of a literal, its text; else as the pattern has it
};

// Effect: calls `take` with each piece, also with those that are not known.
void for_each_piece(std::string_view pattern, DateNotation notation,
                    absl::FunctionRef<void(const DatePiece&)> take);

}  // namespace causeway::rules
