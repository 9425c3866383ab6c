// Fixed binary layouts, described by the letters of Python's struct module.
#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <utility>

#include "rules/engine/codecs/codec.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kStructValuesMax = 1024;
constexpr std::size_t kStructCountMax = 65'536;

struct StructPart {
    char letter = 'x';
    std::size_t bytes = 1;

    [[nodiscard]] bool is_signed() const {
        return std::string_view("bhilq").find(letter) != std::string_view::npos;
    }
};

class Struct final : public Codec {
public:
    Struct(std::vector<StructPart> parts, bool little, std::vector<std::string> fields)
        : parts_(std::move(parts)), fields_(std::move(fields)), little_(little) {}

    Value decode(Machine& machine, std::string_view bytes, std::string_view) const override {
        ValueBuilder made(machine);
        bool good = fields_.empty() ? made.open_array() : made.open_object();
        std::size_t field = 0;
        for (auto part = parts_.begin(); good && part != parts_.end(); ++part) {
            if (bytes.size() < part->bytes) {
                return undecodable(machine, "record of this format", "they end too early");
            }
            if (part->letter != 'x') {
                good = (fields_.empty() || made.add(Value::string(fields_[field++]))) &&
                       made.add(read(machine, *part, bytes.substr(0, part->bytes)));
            }
            bytes.remove_prefix(part->bytes);
        }
        made.close();
        return made.result();
    }

    Value encode(Machine& machine, const Value& value, std::string_view) const override {
        if (fields_.empty() ? !want_array(machine, value) : !want_object(machine, value)) {
            return {};
        }
        const auto values = static_cast<std::size_t>(std::ranges::count_if(
            parts_, [](const StructPart& part) { return part.letter != 'x'; }));
        if (fields_.empty() && values != value.items().size()) {
            return machine.fail(FailReason::kType,
                                std::string("the format has ") +
                                    (values < value.items().size() ? "fewer" : "more") +
                                    " values than were given");
        }
        std::string out;
        std::size_t field = 0;
        for (const StructPart& part : parts_) {
            if (machine.failed() || !machine.charge(1 + part.bytes / 64)) {
                return {};
            }
            if (part.letter == 'x') {
                out.append(part.bytes, '\0');
                continue;
            }
            const auto nth = static_cast<std::int64_t>(++field);
            write(machine, part,
                  fields_.empty() ? value.element(nth) : value.member(fields_[field - 1]), out);
        }
        return machine.new_bytes(out);
    }

private:
    Value read(Machine& machine, const StructPart& part, std::string_view bytes) const {
        if (part.letter == 's') {
            return value_of_text(machine, bytes.substr(0, bytes.find_last_not_of('\0') + 1));
        }
        return packed_number(machine, part.letter, bytes, little_);
    }

    static std::uint64_t integer_bits(Machine& machine, const StructPart& part,
                                      const Value& value) {
        const std::size_t unused = (64 - 8 * part.bytes) % 64;
        const std::int64_t integer =
            part.is_signed() ? want_integer(machine, value).value_or(0) : 0;
        const std::uint64_t bits =
            part.is_signed() ? static_cast<std::uint64_t>(integer) : want_unsigned(machine, value);
        if (part.is_signed() ? static_cast<std::int64_t>(bits << unused) >> unused != integer
                             : bits << unused >> unused != bits) {
            machine.fail(FailReason::kArithmetic,
                         std::string("the number does not fit '") + part.letter + "'");
        }
        return bits;
    }

    static std::uint64_t bits_of(Machine& machine, const StructPart& part, const Value& value) {
        if (part.letter == '?') {
            return (value.is(Type::kBoolean) ? value : machine.fail_type("a boolean", value))
                .is_true();
        }
        if (part.letter != 'f' && part.letter != 'd') {
            return integer_bits(machine, part, value);
        }
        const double number = want_finite(machine, value);
        if (part.letter == 'd') {
            return std::bit_cast<std::uint64_t>(number);
        }
        if (std::abs(number) > std::numeric_limits<float>::max()) {
            machine.fail(FailReason::kArithmetic, "the number does not fit 'f'");
            return 0;
        }
        return std::bit_cast<std::uint32_t>(static_cast<float>(number));
    }

    void write(Machine& machine, const StructPart& part, const Value& value,
               std::string& out) const {
        if (part.letter == 's') {
            if (!value.text_like() || value.text().size() > part.bytes) {
                machine.fail_type("a text of at most " + std::to_string(part.bytes) + " bytes",
                                  value);
                return;
            }
            out.append(value.text()).append(part.bytes - value.text().size(), '\0');
            return;
        }
        const std::uint64_t bits = bits_of(machine, part, value);
        for (std::size_t i = 0; i < part.bytes; ++i) {
            out.push_back(
                static_cast<char>(bits >> 8 * (little_ ? i : part.bytes - 1 - i) & 0xFFU));
        }
    }

    std::vector<StructPart> parts_;
    std::vector<std::string> fields_;
    bool little_;
};

// 1 if there is none.
std::size_t take_count(std::string_view& format) {
    const std::size_t digits = std::min(format.find_first_not_of("0123456789"), format.size());
    std::size_t count = digits == 0 ? 1 : 0;
    for (const char digit : format.substr(0, digits)) {
        count = std::min(count * 10 + static_cast<std::size_t>(digit - '0'), kStructCountMax + 1);
    }
    format.remove_prefix(digits);
    return count;
}

}  // namespace

Value packed_number(Machine& machine, char letter, std::string_view bytes, bool little) {
    std::uint64_t bits = 0;
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        bits = bits << 8 | static_cast<unsigned char>(bytes[little ? bytes.size() - 1 - i : i]);
    }
    if (StructPart{letter}.is_signed()) {
        const std::size_t unused = (64 - 8 * bytes.size()) % 64;
        return Value::integer(static_cast<std::int64_t>(bits << unused) >> unused);
    }
    switch (letter) {
        case '?':
            return Value::boolean(bits != 0);
        case 'f':
            return value_of_float(std::bit_cast<float>(static_cast<std::uint32_t>(bits)));
        case 'd':
            return value_of_double(std::bit_cast<double>(bits));
        default:
            return value_of_unsigned(machine, bits);
    }
}

MadeCodec make_struct(std::string_view format, std::vector<std::string> fields) {
    constexpr std::string_view kLetters = "xs?bBhHiIlLfqQd";
    constexpr std::string_view kSizes = "111112244444888";
    if (format.find_first_of("<>!") != 0) {
        return fail("the format must begin with > for big-endian or < for little-endian");
    }
    const bool little = format.front() == '<';
    std::vector<StructPart> parts;
    std::size_t values = 0;
    for (format.remove_prefix(1); !format.empty(); format.remove_prefix(1)) {
        if (format.front() == ' ') {
            continue;
        }
        const std::size_t count = take_count(format);
        const std::size_t which = format.empty() ? kLetters.size() : kLetters.find(format.front());
        if (which >= kLetters.size()) {
            return fail("the format may have the letters b B h H i I l L q Q f d ? s and x");
        }
        const bool is_length = which < 2;
        if (count > kStructCountMax || parts.size() + (is_length ? 1 : count) > kStructValuesMax) {
            return fail("the format has more than 1,024 parts, or one of more than 65,536 bytes");
        }
        const auto bytes = static_cast<std::size_t>(kSizes[which] - '0');
        parts.insert(parts.end(), is_length ? 1 : count,
                     {kLetters[which], is_length ? count : bytes});
        values += which == 0 ? 0 : (is_length ? 1 : count);
    }
    if (!fields.empty() && fields.size() != values) {
        return fail("the format has " + std::to_string(values) + " values, but there are " +
                    std::to_string(fields.size()) + " fields");
    }
    return std::make_unique<const Struct>(std::move(parts), little, std::move(fields));
}

}  // namespace causeway::rules
