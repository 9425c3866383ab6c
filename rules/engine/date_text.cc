#include "rules/engine/date_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <span>

namespace causeway::rules {
namespace {

namespace chrono = std::chrono;

constexpr std::int64_t kDayS = 86'400;
constexpr std::array<std::int64_t, 10> kNsOfDigit = {
    1'000'000'000, 100'000'000, 10'000'000, 1'000'000, 100'000, 10'000, 1'000, 100, 10, 1};

std::span<const std::string_view> words_of(DatePart part) {
    static constexpr std::string_view kMonths[] = {"January",   "February", "March",    "April",
                                                   "May",       "June",     "July",     "August",
                                                   "September", "October",  "November", "December"};
    static constexpr std::string_view kDays[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                                 "Thursday", "Friday", "Saturday"};
    static constexpr std::string_view kOthers[] = {"AM", "PM", "am", "pm", "AD"};
    switch (part) {
        case DatePart::kMonthName:
            return kMonths;
        case DatePart::kDayName:
            return kDays;
        case DatePart::kEra:
            return std::span(kOthers).last(1);
        default:
            return std::span(kOthers).subspan(part == DatePart::kHalfOfDay ? 0 : 2, 2);
    }
}

// Takes as many digits as there are, up to `most`. Nothing: there are fewer than `least`.
std::optional<std::int64_t> take_date_digits(std::string_view& text, int least, int most) {
    std::int64_t value = 0;
    int count = 0;
    for (; count < most && !text.empty() && text[0] >= '0' && text[0] <= '9'; ++count) {
        value = value * 10 + (text[0] - '0');
        text.remove_prefix(1);
    }
    return count < least ? std::nullopt : std::optional(value);
}

// +08, +0800, +08:00 or +08:00:00, in seconds.
std::optional<std::int64_t> take_offset(std::string_view& text, int hour_digits_min) {
    const bool west = text.starts_with('-');
    text.remove_prefix(1);
    const auto hours = take_date_digits(text, hour_digits_min, 2);
    if (!hours || *hours > 23) {
        return std::nullopt;
    }
    std::int64_t seconds = *hours * 3600;
    const bool colons = text.starts_with(':');
    for (const int unit : {60, 1}) {
        const bool follows = colons ? text.starts_with(':') : unit == 60;
        std::string_view rest = text.substr(follows && colons ? 1 : 0);
        const auto count = follows ? take_date_digits(rest, 2, 2) : std::nullopt;
        if (!count || *count > 59) {
            break;
        }
        seconds += *count * unit;
        text = rest;
    }
    return west ? -seconds : seconds;
}

std::optional<TimeZone> take_time_zone(std::string_view& text) {
    constexpr std::string_view kOfNames =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/_+-";
    const bool prefixed = text.starts_with("UTC") || text.starts_with("GMT");
    if (const std::string_view rest = text.substr(prefixed ? 3 : 0);
        rest.starts_with('+') || rest.starts_with('-')) {
        text = rest;
        const auto offset = take_offset(text, prefixed ? 1 : 2);
        return offset ? std::optional(TimeZone{nullptr, *offset}) : std::nullopt;
    }
    const std::string_view word = text.substr(0, text.find_first_not_of(kOfNames));
    const bool utc = word.empty() || word == "Z" || word == "UTC" || word == "GMT";
    if (const Zone* named = utc ? nullptr : find_zone(word)) {
        text.remove_prefix(word.size());
        return TimeZone{named, 0};
    }
    if (prefixed || text.starts_with('Z') || text.starts_with('z')) {
        text.remove_prefix(prefixed ? 3 : 1);
        return TimeZone{};
    }
    return std::nullopt;
}

class DateWriter {
public:
    DateWriter(const TimeZone& zone, Moment moment, std::string& out)
        : zone_(zone),
          moment_(moment),
          offset_(zone.offset_at(moment.seconds)),
          local_(chrono::seconds(moment.seconds + offset_.seconds)),
          day_(chrono::floor<chrono::days>(local_)),
          date_(day_),
          out_(out) {}

    void put(const DatePiece& piece) {
        if (piece.part == DatePart::kLiteral) {
            out_ += piece.text;
        } else if (piece.part <= DatePart::kEpoch) {
            digits(number(piece), piece.width, piece.fill);
        } else if (piece.part <= DatePart::kEra) {
            const auto word = words_of(piece.part)[static_cast<std::size_t>(number(piece))];
            out_ += piece.width == 3 ? word.substr(0, 3) : word;
        } else if (piece.part <= DatePart::kOffsetOrZ) {
            offset(piece);
        } else if (zone_.named != nullptr) {
            out_ += piece.part == DatePart::kZoneName ? zone_.named->name() : offset_.abbreviation;
        } else if (offset_.seconds == 0) {
            out_ += "UTC";
        } else {
            offset({DatePart::kOffset, 3});
        }
    }

private:
    static std::int64_t days_into_year(chrono::sys_days day) {
        return (day - chrono::sys_days(chrono::year_month_day(day).year() / 1 / 1)).count();
    }
    // A week belongs to the year of its Thursday.
    [[nodiscard]] chrono::sys_days thursday() const {
        return day_ + chrono::days(4 - static_cast<int>(chrono::weekday(day_).iso_encoding()));
    }

    // Of a word, its index.
    [[nodiscard]] std::int64_t number(const DatePiece& piece) const {
        const std::int64_t in_day = (local_ - day_).count();
        const std::int64_t hour = in_day / 3600;
        switch (piece.part) {
            case DatePart::kYear:
                return static_cast<int>(date_.year());
            case DatePart::kYearOf2000:
            case DatePart::kYearOf1969:
                return static_cast<int>(date_.year()) % 100;
            case DatePart::kMonth:
                return static_cast<unsigned>(date_.month());
            case DatePart::kMonthName:
                return static_cast<unsigned>(date_.month()) - 1;
            case DatePart::kDay:
                return static_cast<unsigned>(date_.day());
            case DatePart::kDayOfYear:
                return days_into_year(day_) + 1;
            case DatePart::kHour:
                return hour;
            case DatePart::kHourTo24:
                return (hour + 23) % 24 + 1;
            case DatePart::kHourTo11:
                return hour % 12;
            case DatePart::kHourTo12:
                return (hour + 11) % 12 + 1;
            case DatePart::kHalfOfDay:
            case DatePart::kSmallHalfOfDay:
                return hour / 12;
            case DatePart::kMinute:
                return in_day / 60 % 60;
            case DatePart::kSecond:
                return in_day % 60;
            case DatePart::kWeekday:
                return chrono::weekday(day_).iso_encoding();
            case DatePart::kWeekdayFromSunday:
            case DatePart::kDayName:
                return chrono::weekday(day_).c_encoding();
            case DatePart::kWeek:
                return days_into_year(thursday()) / 7 + 1;
            case DatePart::kYearOfWeek:
                return static_cast<int>(chrono::year_month_day(thursday()).year());
            case DatePart::kFraction:
                return moment_.ns / kNsOfDigit[static_cast<std::size_t>(piece.width)];
            case DatePart::kEpoch:
                return moment_.seconds;
            default:
                return 0;
        }
    }

    void digits(std::int64_t value, int width, char fill) {
        std::array<char, 24> text{};
        const auto size =
            std::to_chars(text.data(), text.data() + text.size(), value).ptr - text.data();
        out_.append(static_cast<std::size_t>(std::max<std::int64_t>(width - size, 0)), fill);
        out_.append(text.data(), static_cast<std::size_t>(size));
    }

    void offset(const DatePiece& piece) {
        const std::int64_t size = std::abs(offset_.seconds);
        if (size == 0 && piece.part == DatePart::kOffsetOrZ) {
            out_ += 'Z';
            return;
        }
        out_ += offset_.seconds < 0 ? '-' : '+';
        digits(size / 3600, 2, '0');
        if (piece.width > 1 || size / 60 % 60 != 0) {
            out_ += piece.width > 2 ? ":" : "";
            digits(size / 60 % 60, 2, '0');
        }
        if (piece.width > 3) {
            out_ += ':';
            digits(size % 60, 2, '0');
        }
    }

    TimeZone zone_;
    Moment moment_;
    ZoneOffset offset_;
    chrono::sys_seconds local_;
    chrono::sys_days day_;
    chrono::year_month_day date_;
    std::string& out_;
};

class DateReader {
public:
    DateReader(const TimeZone& zone, std::string_view text) : zone_(zone), text_(text) {}

    // False: the text does not go on with it.
    bool take(const DatePiece& piece) {
        if (piece.part == DatePart::kLiteral) {
            const bool there = text_.starts_with(piece.text);
            text_.remove_prefix(there ? piece.text.size() : 0);
            return there;
        }
        if (piece.part <= DatePart::kEra) {
            const auto value = piece.part <= DatePart::kEpoch ? number(piece) : word(piece.part);
            return value && keep(piece, *value);
        }
        // In "+01:00 Europe/Berlin" the offset says which of two equal local times is meant.
        const auto zone = take_time_zone(text_);
        if (zone && !has_offset_) {
            zone_ = *zone;
            has_offset_ = zone->named == nullptr;
        }
        return zone.has_value();
    }

    [[nodiscard]] ReadDate result() const {
        const chrono::year year(static_cast<int>(year_.value_or(1970)));
        chrono::year_month_day date =
            year / static_cast<int>(month_.value_or(1)) / static_cast<int>(day_.value_or(1));
        if (day_of_year_) {
            date = chrono::sys_days{year / 1 / 1} + chrono::days(*day_of_year_ - 1);
        }
        if (!text_.empty() || !date.ok() || date.year() != year) {
            return {};
        }
        std::int64_t hour = hour_ ? *hour_ : hour_of_half_.value_or(0);
        hour += hour < 12 && half_ == 1 ? 12 : 0;
        if (const std::string_view which = disagreement(date, hour); !which.empty()) {
            return {std::nullopt, which};
        }
        const std::int64_t local = chrono::sys_days{date}.time_since_epoch().count() * kDayS +
                                   hour * 3600 + minute_.value_or(0) * 60 + second_.value_or(0);
        return {Moment{epoch_.value_or(zone_.named != nullptr ? zone_.named->time_of(local)
                                                              : local - zone_.offset_s),
                       ns_.value_or(0)},
                {}};
    }

private:
    using Given = std::optional<std::int64_t>;

    [[nodiscard]] std::string_view disagreement(chrono::year_month_day date,
                                                std::int64_t hour) const {
        const auto differs = [](const Given& given, std::int64_t meant) {
            return given && *given != meant;
        };
        if (repeated_otherwise_) {
            return "it has two values for one part";
        }
        if (differs(month_, static_cast<unsigned>(date.month())) ||
            differs(day_, static_cast<unsigned>(date.day()))) {
            return "the day of the year is not that of the month and day";
        }
        if (weekday_ && year_ && (day_of_year_ || (month_ && day_)) &&
            differs(weekday_, chrono::weekday(chrono::sys_days{date}).c_encoding())) {
            return "that date is on another day of the week";
        }
        if (differs(half_, hour / 12) || differs(hour_of_half_, hour % 12) ||
            (hour_ == 0 && half_ == 1)) {
            return "the hour is in the other half of the day, or has two values";
        }
        return {};
    }

    std::optional<std::int64_t> number(const DatePiece& piece) {
        int most = 2;
        if (piece.part == DatePart::kFraction || piece.part == DatePart::kWeekday ||
            piece.part == DatePart::kWeekdayFromSunday) {
            most = piece.width;
        } else if (piece.part == DatePart::kYear || piece.part == DatePart::kDayOfYear) {
            most = piece.part == DatePart::kYear ? 4 : 3;
        } else if (piece.part == DatePart::kEpoch) {
            most = 12;
        }
        text_.remove_prefix(piece.fill == ' ' && text_.starts_with(' ') ? 1 : 0);
        return take_date_digits(text_, piece.fill == ' ' ? 1 : piece.width, most);
    }

    // The whole word or its first three letters, in any case.
    std::optional<std::int64_t> word(DatePart part) {
        const auto words = words_of(part);
        const auto same = [](char a, char b) { return (a | 0x20) == (b | 0x20); };
        for (std::size_t i = 0; i < words.size(); ++i) {
            for (const std::string_view form : {words[i], words[i].substr(0, 3)}) {
                if (std::ranges::equal(form, text_.substr(0, form.size()), same)) {
                    text_.remove_prefix(form.size());
                    return static_cast<std::int64_t>(i);
                }
            }
        }
        return std::nullopt;
    }

    bool keep(const DatePiece& piece, std::int64_t value) {
        const auto set = [this, value](Given& field, std::int64_t to, int least, int most) {
            repeated_otherwise_ = repeated_otherwise_ || (field && *field != to);
            field = to;
            return value >= least && value <= most;
        };
        switch (piece.part) {
            case DatePart::kYear:
                return set(year_, value, 0, 9999);
            case DatePart::kYearOf2000:
                return set(year_, 2000 + value, 0, 99);
            case DatePart::kYearOf1969:
                return set(year_, (value < 69 ? 2000 : 1900) + value, 0, 99);
            case DatePart::kMonth:
                return set(month_, value, 1, 12);
            case DatePart::kMonthName:
                return set(month_, value + 1, 0, 11);
            case DatePart::kDay:
                return set(day_, value, 1, 31);
            case DatePart::kDayOfYear:
                return set(day_of_year_, value, 1, 366);
            case DatePart::kHour:
                return set(hour_, value, 0, 23);
            case DatePart::kHourTo24:
                return set(hour_, value % 24, 1, 24);
            case DatePart::kHourTo11:
                return set(hour_of_half_, value, 0, 11);
            case DatePart::kHourTo12:
                return set(hour_of_half_, value % 12, 1, 12);
            case DatePart::kMinute:
                return set(minute_, value, 0, 59);
            case DatePart::kSecond:
                return set(second_, value, 0, 60);
            case DatePart::kFraction:
                ns_ = value * kNsOfDigit[static_cast<std::size_t>(piece.width)];
                return true;
            case DatePart::kEpoch:
                epoch_ = value;
                return true;
            case DatePart::kHalfOfDay:
            case DatePart::kSmallHalfOfDay:
                return set(half_, value, 0, 1);
            case DatePart::kWeekday:
                return set(weekday_, value % 7, 1, 7);
            case DatePart::kWeekdayFromSunday:
            case DatePart::kDayName:
                return set(weekday_, value, 0, 6);
            default:  // The era adds nothing to a date.
                return true;
        }
    }

    TimeZone zone_;
    std::string_view text_;
    Given year_;
    Given month_;
    Given day_;
    Given day_of_year_;
    Given weekday_;  // Sunday is 0
    Given hour_;
    Given hour_of_half_;
    Given half_;  // 1 is the afternoon
    Given minute_;
    Given second_;
    Given ns_;
    Given epoch_;
    bool repeated_otherwise_ = false;
    bool has_offset_ = false;
};

}  // namespace

std::optional<TimeZone> TimeZone::of(std::string_view text) {
    const auto zone = take_time_zone(text);
    return text.empty() ? zone : std::nullopt;
}

std::string_view unknown_zone_text() {
    return has_zones() ? "the time zone must be 'UTC', like '+08:00', or a name of the package "
                         "tzdata, like 'Europe/Berlin'"
                       : "the time zone must be 'UTC' or like '+08:00'; for a name like "
                         "'Europe/Berlin', install the package tzdata and start the program again";
}

std::string_view write_date(const DateForm& form, Moment moment, std::string& out) {
    DateWriter writer(form.zone, moment, out);
    std::string_view unusable;
    for_each_piece(form.pattern, form.notation, [&](const DatePiece& piece) {
        if (piece.part != DatePart::kUnknown) {
            writer.put(piece);
        } else if (unusable.empty()) {
            unusable = piece.text;
        }
    });
    return unusable;
}

std::string_view read_date(const DateForm& form, std::string_view text, ReadDate& out) {
    DateReader reader(form.zone, text);
    std::string_view unusable;
    bool fits = true;
    for_each_piece(form.pattern, form.notation, [&](const DatePiece& piece) {
        if (piece.part != DatePart::kUnknown && piece.part != DatePart::kWeek &&
            piece.part != DatePart::kYearOfWeek) {
            fits = fits && reader.take(piece);
        } else if (unusable.empty()) {
            unusable = piece.text;
        }
    });
    out = fits ? reader.result() : ReadDate{};
    return unusable;
}

}  // namespace causeway::rules
