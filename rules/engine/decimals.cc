#include "rules/engine/decimals.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <system_error>

namespace causeway::rules {
namespace {

// Effect: `number`, whose least digit is its first, becomes number * factor + carry.
void multiply_add(std::string& number, unsigned base, unsigned factor, unsigned carry) {
    for (char& digit : number) {
        carry += static_cast<unsigned char>(digit) * factor;
        digit = static_cast<char>(carry % base);
        carry /= base;
    }
    for (; carry != 0; carry /= base) {
        number.push_back(static_cast<char>(carry % base));
    }
}

// Precondition: at most 19.
std::uint64_t integer_of_digits(std::string_view digits) {
    std::uint64_t integer = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), integer);
    return integer;
}

}  // namespace

Scientific Scientific::of(std::string_view number) {
    constexpr std::int64_t kExponentMax = std::int64_t{1} << 40;  // no text is so long
    Scientific out;
    out.negative = number.starts_with('-');
    number.remove_prefix(out.negative ? 1 : 0);
    const std::size_t e = std::min(number.find_first_of("eE"), number.size());
    const std::string_view mantissa = number.substr(0, e);
    if (e < number.size()) {
        const std::string_view written = number.substr(e + (number[e + 1] == '+' ? 2 : 1));
        const auto read =
            std::from_chars(written.data(), written.data() + written.size(), out.exponent);
        if (read.ec != std::errc{}) {
            out.exponent = written.front() == '-' ? -kExponentMax : kExponentMax;
        }
        out.exponent = std::clamp(out.exponent, -kExponentMax, kExponentMax);
    }
    const std::size_t point = std::min(mantissa.find('.'), mantissa.size());
    out.digits = mantissa.substr(0, point);
    out.digits += mantissa.substr(std::min(point + 1, mantissa.size()));
    const std::size_t zeros = std::min(out.digits.find_first_not_of('0'), out.digits.size());
    out.digits.erase(0, zeros);
    out.digits.erase(out.digits.find_last_not_of('0') + 1);
    out.exponent += static_cast<std::int64_t>(point) - static_cast<std::int64_t>(zeros);
    return out;
}

Scientific Scientific::of(const Value& number) {
    const double decimal = number.as_decimal();
    if (const WideNumber* wide = number.as_wide()) {
        return of(wide->digits);
    }
    std::array<char, 32> text{};
    char* const last = text.data() + text.size();
    const auto written =
        number.is(Type::kInteger)
            ? std::to_chars(text.data(), last, number.as_integer())
            : std::to_chars(text.data(), last, decimal, std::chars_format::scientific);
    return of(std::string_view(text.data(), written.ptr));
}

void Scientific::round_to(std::int64_t places_max, Rounding rounding) {
    if (digits.empty() || places() <= places_max) {
        return;
    }
    const std::int64_t kept = exponent + places_max;
    const bool up = rounding == Rounding::kHalfAwayFromZero && kept >= 0 &&
                    digits[static_cast<std::size_t>(kept)] >= '5';
    digits.resize(static_cast<std::size_t>(std::max<std::int64_t>(kept, 0)));
    digits.erase(digits.find_last_not_of(up ? '9' : '0') + 1);
    if (up && digits.empty()) {
        digits.push_back('1');
        ++exponent;
    } else if (up) {
        ++digits.back();
    }
}

std::string Scientific::fixed(std::int64_t places_min) const {
    const std::int64_t point = digits.empty() ? 0 : exponent;
    const auto size = static_cast<std::int64_t>(digits.size());
    std::string text(negative ? 1 : 0, '-');
    const std::int64_t end = point + std::max({places(), places_min, std::int64_t{0}});
    for (std::int64_t i = std::min<std::int64_t>(point - 1, 0); i < end; ++i) {
        text.append(i == point ? 1 : 0, '.');
        text.push_back(i >= 0 && i < size ? digits[static_cast<std::size_t>(i)] : '0');
    }
    return text;
}

double Scientific::nearest() const {
    const std::string text = "0." + digits + "0e" + std::to_string(exponent);
    double size = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), size).ec != std::errc{}) {
        size = exponent > 0 ? std::numeric_limits<double>::infinity() : 0;
    }
    return negative ? -size : size;
}

double rounded(double number, std::int64_t places, Rounding rounding) {
    static constexpr std::array kScales = {1e0, 1e1, 1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                           1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};
    const double scale = kScales[static_cast<std::size_t>(places)];
    const double size = std::abs(number);
    if (size * scale >= 1e13) {
        Scientific exact = Scientific::of(Value::decimal(number));
        exact.round_to(places, rounding);
        return exact.nearest();
    }
    // The product is only a guess. But each quotient is the double of a decimal with fewer than 16
    // digits, and those compare with `size` as their digits do.
    const double half = rounding == Rounding::kTowardsZero ? 0 : 0.5;
    double units = std::floor(size * scale + half);
    if ((units + 1 - half) / scale <= size) {
        units += 1;
    } else if ((units - half) / scale > size) {
        units -= 1;
    }
    return std::copysign(units / scale, number);
}

double decimal_remainder(const Value& a, const Value& b) {
    const auto narrow = [](const Value& number) {
        return Scientific::of(number.as_wide() != nullptr ? Value::decimal(number.as_decimal())
                                                          : number);
    };
    const Scientific x = narrow(a);
    const Scientific y = narrow(b);
    if (x.digits.empty() || x.exponent < y.exponent) {
        return a.as_decimal();
    }
    // Both become integers. The divisor has no more digits than one of the two had.
    __extension__ using Wide = unsigned __int128;
    const std::int64_t places = std::max(x.places(), y.places());
    Wide divisor = integer_of_digits(y.digits);
    for (std::int64_t i = y.places(); i < places; ++i) {
        divisor *= 10;
    }
    Wide rest = integer_of_digits(x.digits) % divisor;
    for (std::int64_t i = x.places(); i < places; ++i) {
        rest = rest * 10 % divisor;
    }
    Scientific result = Scientific::of(std::to_string(static_cast<std::uint64_t>(rest)));
    result.negative = x.negative;
    result.exponent -= places;
    return result.nearest();
}

std::optional<BigInteger> BigInteger::of(const Scientific& number) {
    if (number.digits.empty()) {
        return BigInteger{};
    }
    if (number.places() > 0 || number.exponent > 600) {
        return std::nullopt;
    }
    BigInteger big{number.negative, {}};
    for (const char digit : number.fixed().substr(number.negative ? 1 : 0)) {
        multiply_add(big.bytes, 256, 10, static_cast<unsigned>(digit - '0'));
    }
    bool borrows = big.negative;
    for (auto byte = big.bytes.begin(); borrows; ++byte) {
        borrows = *byte == '\0';
        *byte = static_cast<char>(static_cast<unsigned char>(*byte) - 1U);
    }
    big.bytes.erase(big.bytes.find_last_not_of('\0') + 1);
    std::reverse(big.bytes.begin(), big.bytes.end());
    return big;
}

Scientific BigInteger::scientific() const {
    std::string text;
    for (const char byte : bytes) {
        multiply_add(text, 10, 256, static_cast<unsigned char>(byte));
    }
    multiply_add(text, 10, 1, negative ? 1 : 0);
    for (char& digit : text) {
        digit = static_cast<char>(digit + '0');
    }
    text.append(negative ? "0-" : "0");
    std::reverse(text.begin(), text.end());
    return Scientific::of(text);
}

}  // namespace causeway::rules
