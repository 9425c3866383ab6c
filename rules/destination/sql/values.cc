#include "rules/destination/sql/values.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <optional>

#include "core/base/digits.h"
#include "rules/destination/times.h"

namespace causeway::rules {
namespace {

constexpr int kExponentMax = 400;  // bounds what a few bytes can become
constexpr std::int64_t kDayUs = 86'400'000'000;
constexpr std::int64_t kYear1Us = -719'162 * kDayUs;
constexpr std::int64_t kYear10000Us = 2'932'897 * kDayUs;

// digits × 10^exponent. The digits neither begin nor end with 0, so zero has none.
struct ExactNumber {
    bool negative = false;
    std::string digits;
    std::int64_t exponent = 0;

    void append_to(std::string& out) const {
        const auto size = static_cast<std::int64_t>(digits.size());
        const auto whole =
            static_cast<std::size_t>(std::clamp<std::int64_t>(size + exponent, 0, size));
        out.append(negative ? "-" : "").append(whole == 0 ? "0" : "").append(digits, 0, whole);
        if (exponent >= 0) {
            out.append(static_cast<std::size_t>(exponent), '0');
        } else {
            out.append(".").append(
                static_cast<std::size_t>(std::max<std::int64_t>(-exponent - size, 0)), '0');
            out.append(digits, whole);
        }
    }
};

std::optional<ExactNumber> exact_number(std::string_view text) {
    ExactNumber number{text.starts_with('-'), {}, 0};
    text.remove_prefix(number.negative ? 1 : 0);
    const auto take_digits = [&] {
        const auto end = std::ranges::find_if(text, [](char c) { return c < '0' || c > '9'; });
        const auto count = end - text.begin();
        number.digits.append(text.begin(), end);
        text = {end, text.end()};
        return count;
    };
    if (take_digits() == 0) {
        return std::nullopt;
    }
    if (text.starts_with('.')) {
        text.remove_prefix(1);
        number.exponent = -take_digits();
    }
    if (text.starts_with('e') || text.starts_with('E')) {
        text.remove_prefix(text.substr(1).starts_with('+') ? 2 : 1);
        int power = 0;
        const auto [end, error] = std::from_chars(text.begin(), text.end(), power);
        if (error != std::errc() || power < -kExponentMax || power > kExponentMax) {
            return std::nullopt;
        }
        number.exponent += power;
        text = {end, text.end()};
    }
    number.digits.erase(0, number.digits.find_first_not_of('0'));
    for (; number.digits.ends_with('0'); number.digits.pop_back()) {
        ++number.exponent;
    }
    if (!text.empty()) {
        return std::nullopt;
    }
    return number.digits.empty() ? ExactNumber{} : number;
}

std::string_view append_number(SqlValue value, std::string& out) {
    const auto number = exact_number(value.json == "true"    ? "1"
                                     : value.json == "false" ? "0"
                                                             : value.text);
    if (!number) {
        return "is no number";
    }
    number->append_to(out);
    return {};
}

// No device counts seconds before 1970.
std::optional<int> power_of(const ExactNumber& number, TimeUnit unit) {
    return number.negative && unit == TimeUnit::kNone
               ? 0
               : power_to_ms(std::ssize(number.digits) + number.exponent, unit);
}

// Since the Unix epoch.
std::optional<std::int64_t> microseconds_of(SqlValue value) {
    if (auto number = exact_number(value.json)) {
        std::string digits;
        number->exponent += 3 + power_of(*number, value.unit).value_or(0);
        number->append_to(digits);
        std::int64_t us = 0;
        const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), us);
        return read.ec == std::errc() ? std::optional(us) : std::nullopt;
    }
    return std::nullopt;
}

void append_digits(std::int64_t number, std::size_t count, std::string& out) {
    out.append(count, '0');
    for (auto at = out.rbegin(); number != 0; ++at, number /= 10) {
        *at = static_cast<char>('0' + number % 10);
    }
}

std::string_view append_time(const SqlColumn& column, SqlDialect dialect, SqlValue value,
                             std::string& out) {
    const auto written = time_in_text(value.text);
    if (const auto number = exact_number(value.json);
        number && !written && !power_of(*number, value.unit)) {
        return kNeedsTimeUnit;
    }
    if (may_be_clock(value.json, value.unit)) {
        return kMayBeClock;
    }
    const auto us = written ? std::optional(absl::ToUnixMicros(*written)) : microseconds_of(value);
    if (!us || *us < kYear1Us || *us >= kYear10000Us) {
        return "is no time in milliseconds or RFC 3339";
    }
    const std::int64_t of_day = (*us - kYear1Us) % kDayUs;
    const std::chrono::year_month_day date{
        std::chrono::sys_days{std::chrono::days{(*us - of_day) / kDayUs}}};
    append_digits(static_cast<int>(date.year()), 4, out);
    append_digits(static_cast<unsigned>(date.month()), 2, out += '-');
    append_digits(static_cast<unsigned>(date.day()), 2, out += '-');
    if (column.kind == ColumnKind::kTime) {
        const std::int64_t seconds = of_day / 1'000'000;
        append_digits(seconds / 3'600, 2, out += ' ');
        append_digits(seconds / 60 % 60, 2, out += ':');
        append_digits(seconds % 60, 2, out += ':');
        append_digits(of_day % 1'000'000, 6, out += '.');
        out += dialect == SqlDialect::kPostgres ? "+00" : "";  // a session of MySQL is in UTC
    }
    return {};
}

std::string_view append_text(const SqlColumn& column, SqlDialect dialect, std::string_view text,
                             std::string& out) {
    if (dialect == SqlDialect::kPostgres && text.find('\0') != std::string_view::npos) {
        return "has NUL, which PostgreSQL cannot store";
    }
    const auto begins_character = [](unsigned char c) { return (c & 0xC0U) != 0x80U; };
    if (column.limit && std::ranges::count_if(text, begins_character) > *column.limit) {
        return "is too long";
    }
    out += text;
    return {};
}

}  // namespace

std::string_view append_sql_value(const SqlColumn& column, SqlDialect dialect, SqlValue value,
                                  std::string& out) {
    switch (column.kind) {
        case ColumnKind::kNumber:
            return append_number(value, out);
        case ColumnKind::kTime:
        case ColumnKind::kDate:
            return append_time(column, dialect, value, out);
        case ColumnKind::kJson:
        case ColumnKind::kArray:
            out += value.json;
            return column.kind == ColumnKind::kJson || value.json.starts_with('[') ? ""
                                                                                   : "is no array";
        case ColumnKind::kBytes:
            return value.json.starts_with('"') && decode_base64(value.text, out) ? ""
                                                                                 : "is not base64";
        case ColumnKind::kText:
        case ColumnKind::kOther:
            break;
    }
    return append_text(column, dialect, value.text, out);
}

}  // namespace causeway::rules
