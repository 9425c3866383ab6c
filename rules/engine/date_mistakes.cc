#include "rules/engine/date_mistakes.h"

#include <algorithm>
#include <initializer_list>
#include <utility>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>

#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

struct DateSpelling {
    DatePart part;
    int width;  // 0: any
    std::string_view percent;
    std::string_view letters;
    std::string_view meaning{};  // of the parts that are mistaken for others
};

constexpr DateSpelling kDateSpellings[] = {
    {DatePart::kYear, 0, "%Y", "yyyy", "the year of the day, not of the week"},
    {DatePart::kYearOf2000, 0, "%y", "yy"},
    {DatePart::kYearOf1969, 0, "%y", "yy"},
    {DatePart::kYearOfWeek, 0, "%G", "xxxx", "the year of the week"},
    {DatePart::kMonth, 0, "%m", "MM", "the month"},
    {DatePart::kMonthName, 3, "%b", "MMM"},
    {DatePart::kMonthName, 0, "%B", "MMMM"},
    {DatePart::kWeek, 0, "%V", "ww"},
    {DatePart::kDay, 0, "%d", "dd"},
    {DatePart::kDayOfYear, 0, "%j", "DDD", "the day of the year"},
    {DatePart::kDayName, 3, "%a", "EEE"},
    {DatePart::kDayName, 0, "%A", "EEEE"},
    {DatePart::kHour, 0, "%H", "HH"},
    {DatePart::kHourTo11, 0, "%I", "KK", "an hour up to 11, and nothing says AM or PM"},
    {DatePart::kHourTo12, 0, "%I", "hh", "an hour up to 12, and nothing says AM or PM"},
    {DatePart::kHalfOfDay, 0, "%p", "a"},
    {DatePart::kMinute, 0, "%M", "mm", "the minute"},
    {DatePart::kSecond, 0, "%S", "ss"},
    {DatePart::kFraction, 6, "%6N", "SSSSSS"},
    {DatePart::kFraction, 9, "%N", "SSSSSSSSS"},
    {DatePart::kFraction, 0, "%3N", "SSS", "a fraction of the second"},
    {DatePart::kEpoch, 0, "%s", "", "the seconds since 1970"},
    {DatePart::kOffset, 2, "%z", "Z"},
    {DatePart::kOffset, 0, "%:z", "ZZ"},
    {DatePart::kOffsetOrZ, 0, "%:z", "XXX"},
    {DatePart::kZoneAbbreviation, 0, "%Z", "z"},
};

DateSpelling spelling_of(DatePart part, int width) {
    const auto* found = std::ranges::find_if(kDateSpellings, [&](const DateSpelling& one) {
        return one.part == part && (one.width == 0 || one.width == width);
    });
    return found != std::end(kDateSpellings) ? *found : DateSpelling{part, 0, {}, {}};
}

bool is_hour(DatePart part) { return part >= DatePart::kHour && part <= DatePart::kHourTo12; }
bool is_of_date(DatePart part) { return part <= DatePart::kDayOfYear; }

// A format as its parts, each with the text before it.
class DateFormat {
public:
    DateFormat(std::string_view pattern, DateNotation notation) : notation_(notation) {
        for_each_piece(pattern, notation, [this](const DatePiece& piece) {
            if (piece.part == DatePart::kLiteral) {
                end_ += piece.text;
            } else {
                parts_.push_back({std::exchange(end_, {}), piece});
            }
        });
    }

    [[nodiscard]] bool has_no_part() const { return parts_.empty(); }
    [[nodiscard]] bool has_padded_number() const {
        return std::ranges::any_of(parts_, [](const Part& one) {
            return one.piece.part <= DatePart::kSecond && one.piece.width >= 2;
        });
    }
    [[nodiscard]] bool has_percent_before_part() const {
        return std::ranges::any_of(parts_,
                                   [](const Part& one) { return one.before.ends_with('%'); });
    }

    // Effect: puts the part that was meant in the place of each that contradicts its neighbours.
    // Result: what the first of those means, or nothing.
    std::string mend(DateUse use) {
        mend_months_and_minutes();
        const bool year = has({DatePart::kYear, DatePart::kYearOf2000, DatePart::kYearOf1969});
        const bool month = has({DatePart::kMonth, DatePart::kMonthName});
        const bool day = has({DatePart::kDay});
        const bool second = has({DatePart::kSecond});
        const bool half = has({DatePart::kHalfOfDay, DatePart::kSmallHalfOfDay});
        const bool only_week = has({DatePart::kWeek}) && !month && !day &&
                               !has({DatePart::kDayOfYear, DatePart::kYearOfWeek});
        for (std::size_t i = 0; i < parts_.size(); ++i) {
            const DatePart part = at(i);
            const int width = parts_[i].piece.width;
            if (part == DatePart::kDayOfYear && width < 3 && month && !day) {
                replace(i, DatePart::kDay);
            } else if (at(i - 1) == DatePart::kMinute && !second &&
                       ((part == DatePart::kFraction && width == 2) ||
                        (part == DatePart::kEpoch && parts_[i].before == ":"))) {
                replace(i, DatePart::kSecond);
            } else if ((part == DatePart::kHourTo11 || part == DatePart::kHourTo12) && !half &&
                       (year || use == DateUse::kReading)) {
                replace(i, DatePart::kHour);
            } else if (part == DatePart::kYearOfWeek && month && !year && !has({DatePart::kWeek})) {
                replace(i, DatePart::kYear);
            } else if (part == DatePart::kYear && only_week) {
                replace(i, DatePart::kYearOfWeek);
            }
        }
        return why_;
    }

    // Empty: that notation lacks one of the parts.
    [[nodiscard]] std::string spelled(DateNotation notation) const {
        std::string out;
        std::string text;
        for (const auto& [before, piece] : parts_) {
            text += before;
            if (piece.part == DatePart::kUnknown) {
                text += piece.text;
                continue;
            }
            const DateSpelling usual = spelling_of(piece.part, piece.width);
            std::string_view code = piece.text;
            if (notation != notation_ || code.empty() || code.starts_with('Y')) {
                code = notation == DateNotation::kPercent ? usual.percent : usual.letters;
            }
            if (code.empty()) {
                return {};
            }
            out.append(escaped(std::exchange(text, {}), notation)).append(code);
        }
        return out + escaped(text + end_, notation);
    }

private:
    struct Part {
        std::string before;
        DatePiece piece;
    };

    static std::string escaped(const std::string& text, DateNotation notation) {
        if (notation == DateNotation::kPercent) {
            return absl::StrReplaceAll(text, {{"%", "%%"}});
        }
        const std::string doubled = absl::StrReplaceAll(text, {{"'", "''"}});
        return std::ranges::any_of(text, absl::ascii_isalpha) ? "'" + doubled + "'" : doubled;
    }

    // Before the first part and behind the last one there is a literal.
    [[nodiscard]] DatePart at(std::size_t index) const {
        return index < parts_.size() ? parts_[index].piece.part : DatePart::kLiteral;
    }
    [[nodiscard]] bool has(std::initializer_list<DatePart> any) const {
        return std::ranges::any_of(parts_, [any](const Part& one) {
            return std::ranges::count(any, one.piece.part) != 0;
        });
    }

    void replace(std::size_t index, DatePart meant) {
        DatePiece& piece = parts_[index].piece;
        if (why_.empty()) {
            why_.append(piece.text).append(" is ").append(spelling_of(piece.part, 0).meaning);
        }
        piece = {meant, 0, '0', {}};
    }

    void mend_months_and_minutes() {
        bool clock = false;  // an hour has its minute
        for (std::size_t i = 0; i < parts_.size(); ++i) {
            clock = clock || (is_hour(at(i)) && at(i + 1) == DatePart::kMinute);
        }
        for (std::size_t i = 0; i < parts_.size() && !clock; ++i) {
            if (at(i) == DatePart::kMonth && is_hour(at(i - 1)) &&
                (parts_[i].before == ":" || !is_of_date(at(i + 1)))) {
                replace(i, DatePart::kMinute);
            }
        }
        const bool month = has({DatePart::kMonth, DatePart::kMonthName});
        for (std::size_t i = 0; i < parts_.size() && !month; ++i) {
            if (at(i) == DatePart::kMinute && !is_hour(at(i - 1)) &&
                at(i + 1) != DatePart::kSecond &&
                (is_of_date(at(i - 1)) || is_of_date(at(i + 1)))) {
                replace(i, DatePart::kMonth);
            }
        }
    }

    DateNotation notation_;
    std::vector<Part> parts_;
    std::string end_;  // the text behind the last part
    std::string why_;
};

}  // namespace

std::string date_mistake(std::string_view pattern, DateNotation notation, DateUse use) {
    constexpr std::size_t kSpelledBytesMax = 100;
    const bool percent = notation == DateNotation::kPercent;
    DateFormat format(pattern, notation);
    std::string why;
    if (percent ? format.has_no_part() : format.has_percent_before_part()) {
        DateFormat other(pattern, percent ? DateNotation::kLetters : DateNotation::kPercent);
        if (other.has_padded_number()) {
            format = std::move(other);
            why = percent ? "this function takes a date format with %"
                          : "this function takes a date format of letters, without %";
        }
    }
    if (const std::string part = format.mend(use); why.empty() && !part.empty()) {
        why = "this date format contradicts itself, because " + part;
    }
    if (why.empty()) {
        return why;
    }
    const std::string right = format.spelled(notation);
    return why + (right.empty() || right.size() > kSpelledBytesMax
                      ? "; docs/reference/rule-functions.md lists the parts"
                      : "; write " + sql::print_string(right));
}

}  // namespace causeway::rules
