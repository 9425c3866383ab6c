#include "rules/engine/date_pattern.h"

#include <algorithm>
#include <utility>

namespace causeway::rules {
namespace {

using TakePiece = absl::FunctionRef<void(const DatePiece&)>;

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order is that of the table
struct PercentCode {
    std::string_view code;
    DatePart part;
    int width;
    char fill = '0';
};

constexpr PercentCode kPercentCodes[] = {
    {"Y", DatePart::kYear, 4},       {"m", DatePart::kMonth, 2},
    {"d", DatePart::kDay, 2},        {"H", DatePart::kHour, 2},
    {"M", DatePart::kMinute, 2},     {"S", DatePart::kSecond, 2},
    {"N", DatePart::kFraction, 9},   {"f", DatePart::kFraction, 6},
    {"z", DatePart::kOffset, 2},     {":z", DatePart::kOffset, 3},
    {"::z", DatePart::kOffset, 4},   {"Z", DatePart::kZoneAbbreviation, 0},
    {"y", DatePart::kYearOf1969, 2}, {"e", DatePart::kDay, 2, ' '},
    {"j", DatePart::kDayOfYear, 3},  {"k", DatePart::kHour, 2, ' '},
    {"I", DatePart::kHourTo12, 2},   {"l", DatePart::kHourTo12, 2, ' '},
    {"u", DatePart::kWeekday, 1},    {"w", DatePart::kWeekdayFromSunday, 1},
    {"V", DatePart::kWeek, 2},       {"G", DatePart::kYearOfWeek, 4},
    {"s", DatePart::kEpoch, 1},      {"b", DatePart::kMonthName, 3},
    {"h", DatePart::kMonthName, 3},  {"B", DatePart::kMonthName, 0},
    {"a", DatePart::kDayName, 3},    {"A", DatePart::kDayName, 0},
    {"p", DatePart::kHalfOfDay, 0},  {"P", DatePart::kSmallHalfOfDay, 0},
};

constexpr std::pair<char, std::string_view> kPercentShorthands[] = {
    {'F', "%Y-%m-%d"},    {'T', "%H:%M:%S"}, {'R', "%H:%M"}, {'D', "%m/%d/%y"},
    {'r', "%I:%M:%S %p"}, {'n', "\n"},       {'t', "\t"}};

// A letter that stands `run_min` to `run_max` times.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order is that of the table
struct LetterCode {
    char letter;
    int run_min;
    int run_max;
    DatePart part;
    int width = -1;  // that of the run
};

// What Joda-Time, SimpleDateFormat and java.time read differently, such as `u` or `x`, is left out.
constexpr LetterCode kLetterCodes[] = {
    {'y', 2, 2, DatePart::kYearOf2000},
    {'y', 1, 4, DatePart::kYear},
    {'M', 1, 2, DatePart::kMonth},
    {'d', 1, 2, DatePart::kDay},
    {'H', 1, 2, DatePart::kHour},
    {'m', 1, 2, DatePart::kMinute},
    {'s', 1, 2, DatePart::kSecond},
    {'S', 1, 9, DatePart::kFraction},
    {'Y', 2, 2, DatePart::kYearOf2000},
    {'Y', 1, 4, DatePart::kYear},
    {'u', 2, 2, DatePart::kYearOf2000},
    {'u', 4, 4, DatePart::kYear},
    {'M', 3, 3, DatePart::kMonthName},
    {'M', 4, 4, DatePart::kMonthName},
    {'D', 1, 3, DatePart::kDayOfYear},
    {'k', 1, 2, DatePart::kHourTo24},
    {'K', 1, 2, DatePart::kHourTo11},
    {'h', 1, 2, DatePart::kHourTo12},
    {'a', 1, 2, DatePart::kHalfOfDay},
    {'E', 1, 3, DatePart::kDayName, 3},
    {'E', 4, 4, DatePart::kDayName},
    {'e', 1, 2, DatePart::kWeekday},
    {'w', 1, 2, DatePart::kWeek},
    {'x', 4, 4, DatePart::kYearOfWeek},
    {'G', 1, 3, DatePart::kEra},
    {'Z', 1, 1, DatePart::kOffset, 2},
    {'Z', 2, 2, DatePart::kOffset, 3},
    {'Z', 3, 3, DatePart::kZoneName},
    {'x', 3, 3, DatePart::kOffset},
    {'X', 1, 3, DatePart::kOffsetOrZ},
    {'z', 1, 3, DatePart::kZoneAbbreviation},
    {'V', 2, 2, DatePart::kZoneName},
};

DatePiece literal_piece(std::string_view text) { return {DatePart::kLiteral, 0, '0', text}; }

// Each of the three gives the bytes that it has used. Precondition: `pattern` begins with a %.
std::size_t percent_piece(std::string_view pattern, TakePiece take) {
    const bool unpadded = pattern.starts_with("%-");
    const std::size_t first = unpadded ? 2 : 1;
    const std::string_view rest = pattern.substr(first);
    for (const PercentCode& known : kPercentCodes) {
        if (rest.starts_with(known.code) && (!unpadded || known.part < DatePart::kFraction)) {
            const std::size_t size = first + known.code.size();
            take({known.part, unpadded ? 1 : known.width, known.fill, pattern.substr(0, size)});
            return size;
        }
    }
    const char code = pattern.size() > 1 ? pattern[1] : '\0';
    if (code >= '1' && code <= '9' && pattern.substr(2).starts_with('N')) {
        take({DatePart::kFraction, code - '0', '0', pattern.substr(0, 3)});
        return 3;
    }
    for (const auto& [name, meant] : kPercentShorthands) {
        if (code == name) {
            for_each_piece(meant, DateNotation::kPercent, take);
            return 2;
        }
    }
    const std::size_t size = code > ' ' && code <= '~' ? 2 : 1;  // never half a character
    take(code == '%' ? literal_piece("%")
                     : DatePiece{DatePart::kUnknown, 0, '0', pattern.substr(0, size)});
    return size;
}

// Two quotes are one, inside quotes and outside. One that is never closed stands for itself.
std::size_t quoted_pieces(std::string_view pattern, TakePiece take) {
    std::size_t at = 0;
    while (pattern.substr(at).starts_with('\'')) {
        const std::size_t end = pattern.find('\'', at + 1);
        if (end == std::string_view::npos || end == 1) {
            take(literal_piece("'"));
            return end == 1 ? 2 : at + 1;
        }
        const std::size_t first = at == 0 ? 1 : at;
        take(literal_piece(pattern.substr(first, end - first)));
        at = end + 1;
    }
    return at;
}

std::size_t letter_piece(std::string_view pattern, TakePiece take) {
    const char c = pattern.front();
    if ((c < 'a' || c > 'z') && (c < 'A' || c > 'Z')) {
        take(literal_piece(pattern.substr(0, 1)));
        return 1;
    }
    const std::string_view text = pattern.substr(0, pattern.find_first_not_of(c));
    const auto run = static_cast<int>(std::min<std::size_t>(text.size(), 10));
    const auto* known =
        std::find_if(std::begin(kLetterCodes), std::end(kLetterCodes), [&](const LetterCode& one) {
            return one.letter == c && run >= one.run_min && run <= one.run_max;
        });
    take(known == std::end(kLetterCodes)
             ? DatePiece{DatePart::kUnknown, 0, '0', text}
             : DatePiece{known->part, known->width < 0 ? run : known->width, '0', text});
    return text.size();
}

}  // namespace

void for_each_piece(std::string_view pattern, DateNotation notation, TakePiece take) {
    while (!pattern.empty()) {
        if (notation == DateNotation::kLetters) {
            pattern.remove_prefix(pattern.front() == '\'' ? quoted_pieces(pattern, take)
                                                          : letter_piece(pattern, take));
        } else if (pattern.front() == '%') {
            pattern.remove_prefix(percent_piece(pattern, take));
        } else {
            const std::string_view text = pattern.substr(0, pattern.find('%'));
            take(literal_piece(text));
            pattern.remove_prefix(text.size());
        }
    }
}

}  // namespace causeway::rules
