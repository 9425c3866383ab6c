// CBOR (RFC 8949) over libcbor's streaming decoder, which allocates nothing for a length it is
// told.
#include <cbor.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <optional>
#include <utility>

#include "core/base/encoding.h"
#include "rules/engine/codecs/codec.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

// The tags of numbers («RFC 8949 §3.4.3» and §3.4.4).
constexpr std::uint64_t kNoTag = 0;
constexpr std::uint64_t kTagOfBignum = 2;
constexpr std::uint64_t kTagOfNegativeBignum = 3;
constexpr std::uint64_t kTagOfDecimalFraction = 4;
constexpr std::uint64_t kTagOfBigfloat = 5;

// The number that a tag makes of its item. Any other item stays as it is.
Value tagged_value(Machine& machine, std::uint64_t tag, const Value& item) {
    if (tag < kTagOfBignum || tag > kTagOfBigfloat) {
        return item;
    }
    if (tag <= kTagOfNegativeBignum && item.is(Type::kBytes) &&
        item.text().size() <= BigInteger::kBytesMax && machine.charge(item.text().size())) {
        const BigInteger big{tag == kTagOfNegativeBignum, std::string(item.text())};
        return value_of_digits(machine, big.scientific(), true);
    }
    const Value exponent = item.element(1);
    const Value mantissa = item.element(2);
    if (tag < kTagOfDecimalFraction || !exponent.is(Type::kInteger) || !mantissa.number() ||
        item.items().size() != 2) {
        return item;
    }
    constexpr std::int64_t kExponentMax = 1'000'000'000;
    const std::int64_t shift = std::clamp(exponent.as_integer(), -kExponentMax, kExponentMax);
    if (tag == kTagOfBigfloat) {
        return value_of_double(std::ldexp(mantissa.as_decimal(), static_cast<int>(shift)));
    }
    Scientific number = Scientific::of(mantissa);
    number.exponent += shift;
    const bool whole = shift >= 0 && number.places() <= 0 && number.exponent <= 20;
    return shift == exponent.as_integer() ? value_of_digits(machine, number, whole) : item;
}

class CborReader {
public:
    explicit CborReader(Machine& machine) : machine_(machine), made_(machine) {}

    Value read(std::string_view bytes) {
        static const cbor_callbacks callbacks = make_callbacks();
        while (!made_.done() && !machine_.failed() && machine_.charge(1)) {
            const cbor_decoder_result step =
                bytes.empty() ? cbor_decoder_result{0, CBOR_DECODER_NEDATA, 0}
                              : cbor_stream_decode(reinterpret_cast<cbor_data>(bytes.data()),
                                                   bytes.size(), &callbacks, this);
            if (step.status != CBOR_DECODER_FINISHED) {
                return wrong(step.status == CBOR_DECODER_ERROR ? "an item has an unknown type"
                                                               : "they end too early");
            }
            bytes.remove_prefix(step.read);
            close_what_is_full();
        }
        return bytes.empty() ? made_.result() : wrong("more follows the value");
    }

private:
    static constexpr std::size_t kUntilBreak = std::numeric_limits<std::size_t>::max();

    struct Wanted {
        std::size_t parts = 0;
        std::uint64_t tag = kNoTag;
    };

    static CborReader& of(void* reader) { return *static_cast<CborReader*>(reader); }
    static cbor_callbacks make_callbacks() {
        const auto positive = [](void* r, auto n) {
            of(r).add(value_of_unsigned(of(r).machine_, n));
        };
        const auto negative = [](void* r, auto n) { of(r).negative(n); };
        cbor_callbacks c = cbor_empty_callbacks;
        c.tag = [](void* r, std::uint64_t tag) { of(r).tag_ = tag; };
        c.uint8 = positive;
        c.uint16 = positive;
        c.uint32 = positive;
        c.uint64 = positive;
        c.negint8 = negative;
        c.negint16 = negative;
        c.negint32 = negative;
        c.negint64 = negative;
        c.byte_string = [](void* r, cbor_data data, auto size) { of(r).text(data, size, false); };
        c.string = [](void* r, cbor_data data, auto size) { of(r).text(data, size, true); };
        c.byte_string_start = [](void* r) { of(r).begin_chunks(false); };
        c.string_start = [](void* r) { of(r).begin_chunks(true); };
        c.array_start = [](void* r, auto size) { of(r).open(false, size); };
        c.map_start = [](void* r, auto size) { of(r).open(true, size); };
        c.indef_array_start = [](void* r) { of(r).open(false, std::nullopt); };
        c.indef_map_start = [](void* r) { of(r).open(true, std::nullopt); };
        c.float2 = [](void* r, float n) { of(r).add(value_of_double(n)); };
        c.float4 = [](void* r, float n) { of(r).add(value_of_float(n)); };
        c.float8 = [](void* r, double n) { of(r).add(value_of_double(n)); };
        c.null = [](void* r) { of(r).add(Value::null()); };
        c.undefined = c.null;
        c.boolean = [](void* r, bool yes) { of(r).add(Value::boolean(yes)); };
        c.indef_break = [](void* r) { of(r).end(); };
        return c;
    }

    Value wrong(std::string_view why) { return undecodable(machine_, "CBOR", why); }
    void refuse_inside_chunks() {
        if (chunks_) {
            wrong("a string in chunks holds something else");
        }
    }
    void add(const Value& value) {
        refuse_inside_chunks();
        made_.add(tagged_value(machine_, std::exchange(tag_, kNoTag), value));
    }
    void negative(std::uint64_t n) {
        const bool fits = n <= static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());
        if (fits) {
            return add(Value::integer(-1 - static_cast<std::int64_t>(n)));
        }
        BigInteger big{true, {}};
        ByteWriter(big.bytes).key_u64(n);
        add(value_of_digits(machine_, big.scientific(), true));
    }
    void text(cbor_data data, std::size_t size, bool is_text) {
        const std::string_view bytes(reinterpret_cast<const char*>(data), size);
        if (chunks_) {
            chunks_->append(machine_.charge_bytes(size) ? bytes : std::string_view{});
        } else {
            add(is_text ? value_of_text(machine_, bytes) : machine_.new_bytes(bytes));
        }
    }
    void begin_chunks(bool is_text) {
        refuse_inside_chunks();
        chunks_.emplace();
        chunks_are_text_ = is_text;
    }
    void open(bool object, std::optional<std::uint64_t> size) {
        refuse_inside_chunks();
        const std::size_t count = std::min<std::uint64_t>(size.value_or(0), kTextMax);
        wanted_.push_back(
            {size ? count * (object ? 2 : 1) : kUntilBreak, std::exchange(tag_, kNoTag)});
        static_cast<void>(object ? made_.open_object() : made_.open_array());
    }
    void end() {
        if (chunks_) {
            const Value whole =
                chunks_are_text_ ? value_of_text(machine_, *chunks_) : machine_.new_bytes(*chunks_);
            chunks_.reset();
            add(whole);
        } else if (!wanted_.empty() && wanted_.back().parts == kUntilBreak) {
            wanted_.back().parts = made_.parts();
        } else {
            wrong("a break ends nothing");
        }
    }
    void close_what_is_full() {
        while (!machine_.failed() && !wanted_.empty() && wanted_.back().parts == made_.parts()) {
            if (made_.close()) {
                made_.last() = tagged_value(machine_, wanted_.back().tag, made_.last());
            }
            wanted_.pop_back();
        }
    }

    Machine& machine_;
    ValueBuilder made_;
    std::vector<Wanted> wanted_;  // of each open array and object
    std::uint64_t tag_ = kNoTag;  // of the next item
    std::optional<std::string> chunks_;
    bool chunks_are_text_ = false;
};

void append_head(std::string& out, auto write, auto... what) {
    std::array<unsigned char, 9> head{};
    const std::size_t size = write(what..., head.data(), head.size());
    out.append(reinterpret_cast<const char*>(head.data()), size);
}

void append_cbor(Machine& machine, const Value& value, std::string& out);

// An integer, with a tag beyond 64 bits; or a decimal fraction.
void append_wide(Machine& machine, const WideNumber& wide, std::string& out) {
    Scientific number = Scientific::of(wide.digits);
    if (wide.digits.find_first_of(".eE") != std::string_view::npos) {
        append_head(out, cbor_encode_tag, kTagOfDecimalFraction);
        append_head(out, cbor_encode_array_start, std::size_t{2});
        append_cbor(machine, Value::integer(-number.places()), out);
        number.exponent += number.places();
    }
    const auto big = BigInteger::of(number);
    if (!big || !machine.charge(big->bytes.size())) {
        machine.fail(FailReason::kArithmetic, "the number has more than 600 digits");
    } else if (big->bytes.size() > 8) {
        append_head(out, cbor_encode_tag, big->negative ? kTagOfNegativeBignum : kTagOfBignum);
        append_cbor(machine, Value::bytes(big->bytes), out);
    } else {
        std::uint64_t bits = 0;
        for (const char byte : big->bytes) {
            bits = bits << 8U | static_cast<unsigned char>(byte);
        }
        append_head(out, big->negative ? cbor_encode_negint : cbor_encode_uint, bits);
    }
}

void append_cbor(Machine& machine, const Value& value, std::string& out) {
    const auto put = [&](auto write, auto... what) { append_head(out, write, what...); };
    if (machine.failed() ||
        !machine.charge(1 + (value.text_like() ? value.text().size() / 64 : 0))) {
        return;
    }
    switch (value.type()) {
        case Type::kBoolean:
            return put(cbor_encode_bool, value.as_boolean());
        case Type::kInteger: {
            const auto bits = static_cast<std::uint64_t>(value.as_integer());
            return value.as_integer() < 0 ? put(cbor_encode_negint, ~bits)
                                          : put(cbor_encode_uint, bits);
        }
        case Type::kDecimal:
            return value.as_wide() != nullptr ? append_wide(machine, *value.as_wide(), out)
                                              : put(cbor_encode_double, value.as_decimal());
        case Type::kString:
        case Type::kBytes:
            put(value.is(Type::kString) ? cbor_encode_string_start : cbor_encode_bytestring_start,
                value.text().size());
            out += value.text();
            return;
        case Type::kArray:
            put(cbor_encode_array_start, value.items().size());
            for (const Value& item : value.items()) {
                append_cbor(machine, item, out);
            }
            return;
        case Type::kObject:
            put(cbor_encode_map_start, value.members().size());
            for (const Member& member : value.members()) {
                append_cbor(machine, Value::string(member.key), out);
                append_cbor(machine, member.value, out);
            }
            return;
        default:
            return put(cbor_encode_null);
    }
}

class Cbor final : public Codec {
public:
    Value decode(Machine& machine, std::string_view bytes, std::string_view) const override {
        return CborReader(machine).read(bytes);
    }
    Value encode(Machine& machine, const Value& value, std::string_view) const override {
        std::string& out = machine.scratch();
        append_cbor(machine, value, out);
        return machine.new_bytes(out);
    }
};

}  // namespace

const Codec& cbor_codec() {
    static const Cbor codec;
    return codec;
}

}  // namespace causeway::rules
