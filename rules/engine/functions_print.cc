// Values as text by a format: sprintf, with the directives of C and of Erlang, and float2str.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <string>

#include "core/message/topic.h"
#include "rules/engine/codecs/codec.h"
#include "rules/engine/decimals.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

// %[-0+#][width][.precision]kind, or ~[-][width][.precision[.fill]]kind in those terms.
struct Directive {
    bool erlang = false;
    bool left = false;
    bool plus = false;
    bool prefix = false;  // 0x
    bool capitals = false;
    char fill = ' ';
    int width = 0;
    int precision = -1;
    int base = 10;
    char kind = 0;  // s, c, d, f, e or g
};

bool take_mark(std::string_view& text, char mark) {
    const bool there = text.starts_with(mark);
    text.remove_prefix(there ? 1 : 0);
    return there;
}

int take_size(std::string_view& text, int otherwise) {
    const std::size_t count = std::min(text.find_first_not_of("0123456789"), text.size());
    int value = count == 0 ? otherwise : 0;
    for (const char digit : text.substr(0, count)) {
        value = std::min(value * 10 + (digit - '0'), 10'000);
    }
    text.remove_prefix(count);
    return value;
}

// Takes one of `letters`. Its index is that in `kinds` too; npos: it is none, or too large.
std::size_t take_kind(std::string_view& text, std::string_view letters, std::string_view kinds,
                      Directive& d) {
    const std::size_t which = text.empty() ? std::string_view::npos : letters.find(text.front());
    if (which == std::string_view::npos || d.width > 1000 || d.precision > 100) {
        return std::string_view::npos;
    }
    d.kind = kinds[which];
    d.capitals = text.front() <= 'Z';
    text.remove_prefix(1);
    return which;
}

std::optional<Directive> take_c_directive(std::string_view& text) {
    constexpr std::array kBases = {16, 16, 8, 2};
    Directive d;
    const std::string_view flags = text.substr(0, text.find_first_not_of("-0+#"));
    const auto has = [flags](char flag) { return flags.find(flag) != std::string_view::npos; };
    text.remove_prefix(flags.size());
    d.left = has('-');
    d.plus = has('+');
    d.width = take_size(text, 0);
    d.precision = take_mark(text, '.') ? take_size(text, 0) : -1;
    text.remove_prefix(std::min(text.find_first_not_of("lh"), text.size()));
    const std::size_t which = take_kind(text, "xXobdiuscfFeEgG", "dddddddscffeegg", d);
    d.base = which < kBases.size() ? kBases[which] : 10;
    d.prefix = has('#');
    const bool takes_zeros = d.kind == 'd' ? d.precision < 0 : d.kind != 's' && d.kind != 'c';
    d.fill = has('0') && !d.left && takes_zeros ? '0' : ' ';
    const bool known = which != std::string_view::npos && (!d.prefix || d.base == 16);
    return known ? std::optional(d) : std::nullopt;
}

std::optional<Directive> take_erlang_directive(std::string_view& text) {
    Directive d{.erlang = true};
    d.left = take_mark(text, '-');
    d.width = take_size(text, 0);
    d.precision = take_mark(text, '.') ? take_size(text, -1) : -1;
    if (take_mark(text, '.') && !text.empty()) {
        d.fill = text.front();
        text.remove_prefix(1);
    }
    take_mark(text, 't');
    const std::size_t which = take_kind(text, "spwcBbfe", "ssscddfe", d);
    if (which == 0 && d.precision < 0 && d.width != 0) {
        d.precision = d.width;  // ~5s cuts a longer text
    } else if (which == 1) {
        d.width = 0;  // of ~p they are the length of a line and its indentation
        d.precision = -1;
    } else if (d.kind == 'd') {
        d.base = d.precision < 0 ? 10 : d.precision;
        d.precision = -1;
    }
    const bool known = which != std::string_view::npos && d.base >= 2 && d.base <= 36 &&
                       static_cast<unsigned char>(d.fill) < 0x80 &&
                       (d.kind != 'e' || d.precision < 0 || d.precision >= 2);
    return known ? std::optional(d) : std::nullopt;
}

bool begins_character(char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; }

// Zeros go between `sign` and `text`, and any other fill before both.
void pad_to(const Directive& d, std::string_view sign, std::string_view text, std::string& out) {
    const auto shown = std::ssize(sign) + std::count_if(text.begin(), text.end(), begins_character);
    const auto missing = static_cast<std::size_t>(std::max<std::int64_t>(d.width - shown, 0));
    if (d.left) {
        out.append(sign).append(text).append(missing, d.fill);
    } else if (d.fill == '0') {
        out.append(sign).append(missing, d.fill).append(text);
    } else {
        out.append(missing, d.fill).append(sign).append(text);
    }
}

void pad_number(const Directive& d, std::string_view sign, std::string text, std::string& out) {
    for (char& c : text) {
        c = d.capitals && c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
    }
    pad_to(d, sign, text, out);
}

// In another base than 10, C shows the 64 bits of a negative integer, and Erlang its sign.
void print_integer(Machine& machine, const Directive& d, const Value& value, std::string& out) {
    const bool wide = value.as_wide() != nullptr;
    const std::int64_t integer = wide ? 0 : want_integer(machine, value).value_or(0);
    const bool minus = integer < 0 && (d.base == 10 || d.erlang);
    const auto bits = wide ? want_unsigned(machine, value) : static_cast<std::uint64_t>(integer);
    std::array<char, 64> buffer{};
    char* const first = buffer.data();
    std::string text(
        first, std::to_chars(first, first + buffer.size(), minus ? 0 - bits : bits, d.base).ptr);
    text.insert(0,
                static_cast<std::size_t>(std::max<std::int64_t>(d.precision - std::ssize(text), 0)),
                '0');
    std::string_view sign = d.plus && d.base == 10 ? "+" : "";
    if (d.prefix && bits != 0) {
        sign = d.capitals ? "0X" : "0x";
    }
    pad_number(d, minus ? "-" : sign, std::move(text), out);
}

// Erlang rounds the first 21 digits, and a half upwards. The precision of ~e counts all digits.
std::string erlang_decimal(const Directive& d, Scientific number) {
    const int precision = d.precision < 0 ? 6 : d.precision;
    number.round_to(d.kind == 'f' ? precision : precision - number.exponent,
                    Rounding::kHalfAwayFromZero);
    if (d.kind == 'f') {
        return number.fixed(precision);
    }
    const std::int64_t exponent = number.digits.empty() ? 0 : number.exponent - 1;
    number.exponent = 1;
    return number.fixed(precision - 1) + (exponent < 0 ? "e" : "e+") + std::to_string(exponent);
}

void print_fraction(Machine& machine, const Directive& d, const Value& value, std::string& out) {
    const double number = want_finite(machine, value);
    if (machine.failed()) {
        return;
    }
    auto form = d.kind == 'f' ? std::chars_format::fixed : std::chars_format::general;
    form = d.kind == 'e' || d.erlang ? std::chars_format::scientific : form;
    const int precision = d.precision < 0 ? 6 : d.precision;
    std::array<char, 512> buffer{};  // 309 digits before the point, and 100 behind it
    std::string text(buffer.data(), std::to_chars(buffer.data(), buffer.data() + buffer.size(),
                                                  std::abs(number), form, d.erlang ? 20 : precision)
                                        .ptr);
    const std::string_view plus = d.plus ? "+" : "";
    pad_number(d, std::signbit(number) ? "-" : plus,
               d.erlang ? erlang_decimal(d, Scientific::of(text)) : std::move(text), out);
}

void print_text(Machine& machine, const Directive& d, const Value& value, std::string& out) {
    std::string text;
    if (!append_text(value, kTextMax, text)) {
        too_long(machine);
    } else if (!valid_utf8(text)) {
        machine.fail(FailReason::kType, "the bytes are not UTF-8");
    }
    std::size_t end = d.precision < 0 ? text.size() : 0;
    for (int left = d.precision; end < text.size(); ++end) {
        if (begins_character(text[end]) && left-- == 0) {
            break;
        }
    }
    pad_to(d, "", std::string_view{text}.substr(0, end), out);
}

void print_value(Machine& machine, const Directive& d, const Value& value, std::string& out) {
    if (d.kind == 's' || d.kind == 'c') {
        print_text(machine, d, d.kind == 'c' ? character_of(machine, value) : value, out);
    } else if (d.kind == 'd') {
        print_integer(machine, d, value, out);
    } else {
        print_fraction(machine, d, value, out);
    }
}

// sprintf('%s is %.1f', name, t), or sprintf('~s is ~.1f', name, t).
Value print_formatted(Machine& machine, Args args) {
    std::string_view text = want_text(machine, args[0]);
    std::string out;
    std::size_t next = 1;
    while (!machine.failed() && !text.empty()) {
        const std::size_t at = std::min(text.find_first_of("%~"), text.size());
        out.append(text.substr(0, at));
        if (at == text.size()) {
            break;
        }
        const char mark = text[at];
        text.remove_prefix(at + 1);
        if (take_mark(text, mark)) {
            out.push_back(mark);
        } else if (mark == '~' && take_mark(text, 'n')) {
            out.push_back('\n');
        } else if (const auto d =
                       mark == '%' ? take_c_directive(text) : take_erlang_directive(text);
                   !d) {
            return machine.fail(FailReason::kType,
                                "sprintf() does not know this directive; known: %s %c %d %i %u %x "
                                "%X %o %b %f %e %g %% ~s ~p ~w ~c ~B ~b ~f ~e ~n ~~");
        } else if (next == args.size()) {
            return machine.fail(FailReason::kType, "sprintf() has too few arguments");
        } else {
            print_value(machine, *d, args[next++], out);
        }
        if (out.size() > kTextMax) {
            return too_long(machine);
        }
    }
    if (next != args.size()) {
        return machine.fail(FailReason::kType, "sprintf() has too many arguments");
    }
    return machine.new_string(out);
}

// float2str(x, places): rounded as by round(), and without zeros at the end.
Value float_to_text(Machine& machine, Args args) {
    static_cast<void>(want_finite(machine, args[0]));
    const auto places = want_integer(machine, args[1]);
    if (!places || machine.failed()) {
        return {};
    }
    if (*places < 0 || *places > 17) {
        return machine.fail(FailReason::kType, "float2str() takes 0 to 17 places");
    }
    Scientific number = Scientific::of(args[0]);
    number.round_to(*places, Rounding::kHalfAwayFromZero);
    return machine.new_string(number.fixed());
}

constexpr FunctionSpec kPrintFunctions[] = {
    {"sprintf", print_formatted, 1, kArgsMax},
    {"float2str", float_to_text, 2, 2},
};

}  // namespace

std::span<const FunctionSpec> print_functions() { return kPrintFunctions; }

}  // namespace causeway::rules
