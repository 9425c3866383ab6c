// CBOR (RFC 8949) over libcbor's streaming decoder, which allocates nothing for a length it is
// told.
#include <cbor.h>

#include <array>
#include <limits>
#include <optional>

#include "rules/engine/codecs/codec.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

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

    static CborReader& of(void* reader) { return *static_cast<CborReader*>(reader); }
    static cbor_callbacks make_callbacks() {
        const auto positive = [](void* r, auto n) {
            of(r).add(value_of_unsigned(of(r).machine_, n));
        };
        const auto negative = [](void* r, auto n) { of(r).negative(n); };
        cbor_callbacks c = cbor_empty_callbacks;  // tags are passed over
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
        made_.add(value);
    }
    void negative(std::uint64_t n) {
        const bool fits = n <= static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());
        add(fits ? Value::integer(-1 - static_cast<std::int64_t>(n))
                 : Value::decimal(-1 - static_cast<double>(n)));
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
        wanted_.push_back(size ? count * (object ? 2 : 1) : kUntilBreak);
        static_cast<void>(object ? made_.open_object() : made_.open_array());
    }
    void end() {
        if (chunks_) {
            const Value whole =
                chunks_are_text_ ? value_of_text(machine_, *chunks_) : machine_.new_bytes(*chunks_);
            chunks_.reset();
            add(whole);
        } else if (!wanted_.empty() && wanted_.back() == kUntilBreak) {
            wanted_.back() = made_.parts();
        } else {
            wrong("a break ends nothing");
        }
    }
    void close_what_is_full() {
        while (!machine_.failed() && !wanted_.empty() && wanted_.back() == made_.parts()) {
            wanted_.pop_back();
            made_.close();
        }
    }

    Machine& machine_;
    ValueBuilder made_;
    std::vector<std::size_t> wanted_;  // parts of each open array and object
    std::optional<std::string> chunks_;
    bool chunks_are_text_ = false;
};

void append_cbor(Machine& machine, const Value& value, std::string& out) {
    std::array<unsigned char, 9> head{};
    const auto put = [&](auto write, auto... what) {
        out.append(reinterpret_cast<const char*>(head.data()),
                   write(what..., head.data(), head.size()));
    };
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
            return put(cbor_encode_double, value.as_decimal());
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
