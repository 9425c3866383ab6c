// One datum in Avro's binary encoding («Apache Avro 1.11, Binary Encoding»). Avro's own C library
// allocates whatever a length or count asks for, and cannot be held to a rule's budget.
#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <map>
#include <utility>

#include "core/base/encoding.h"
#include "rules/engine/codecs/codec.h"

namespace causeway::rules {
namespace {

struct AvroType {
    enum class Kind : std::uint8_t {
        kNull,
        kBoolean,
        kInt,
        kLong,
        kFloat,
        kDouble,
        kBytes,
        kString,
        kRecord,
        kEnum,
        kArray,
        kMap,
        kFixed,
        kUnion
    };
    Kind kind = Kind::kNull;
    std::vector<std::size_t> parts;  // of fields, branches, items or values
    std::vector<std::string> names;  // of fields, or symbols
    std::size_t size = 0;            // kFixed
    std::int64_t precision = 0;      // of kBytes and kFixed that hold a decimal; else 0
    std::int64_t scale = 0;
};
using AvroKind = AvroType::Kind;
using AvroTypes = std::vector<AvroType>;  // the root is the first

constexpr std::string_view kAvroNames[] = {"null",   "boolean", "int",    "long",   "float",
                                           "double", "bytes",   "string", "record", "enum",
                                           "array",  "map",     "fixed"};

class AvroSchemaReader {
public:
    Result<AvroTypes> read(const JsonNode& schema) {
        type(schema);
        return fault_.empty() ? Result<AvroTypes>(std::move(types_)) : fail(fault_);
    }

private:
    // An empty node where it is missing.
    const JsonNode& member(const JsonNode& node, std::string_view key) {
        static const JsonNode none;
        const JsonNode* found = node.find(key);
        if (found == nullptr && fault_.empty()) {
            fault_ = "a type or field lacks '" + std::string(key) + "'";
        }
        return found == nullptr ? none : *found;
    }

    std::size_t type(const JsonNode& node) {
        const std::size_t index = types_.size();
        if (node.is(JsonNode::Kind::kArray)) {
            types_.push_back({AvroKind::kUnion, {}, {}, 0});
            for (const JsonNode& branch : node.items) {
                add_part(index, branch);
            }
            return index;
        }
        const JsonNode& name = node.is(JsonNode::Kind::kString) ? node : member(node, "type");
        if (name.is(JsonNode::Kind::kArray) || name.is(JsonNode::Kind::kObject)) {
            return type(name);
        }
        const auto* known = std::find(std::begin(kAvroNames), std::end(kAvroNames), name.text);
        if (known == std::end(kAvroNames)) {
            return named(name.text);
        }
        types_.push_back({static_cast<AvroKind>(known - std::begin(kAvroNames)), {}, {}, 0});
        describe(index, node);
        return index;
    }

    std::size_t named(const std::string& name) {
        const auto found = named_.find(name.substr(name.rfind('.') + 1));
        if (found == named_.end() && fault_.empty()) {
            fault_ = "the type '" + name + "' is not defined before it is used";
        }
        return found == named_.end() ? 0 : found->second;
    }

    void add_part(std::size_t index, const JsonNode& node) {
        const std::size_t part = type(node);
        types_[index].parts.push_back(part);
    }

    void describe(std::size_t index, const JsonNode& node) {
        const AvroKind kind = types_[index].kind;
        if (kind == AvroKind::kRecord || kind == AvroKind::kEnum || kind == AvroKind::kFixed) {
            const std::string& name = member(node, "name").text;
            if (!named_.emplace(name.substr(name.rfind('.') + 1), index).second && fault_.empty()) {
                fault_ = "two types are named '" + name + "', perhaps in different namespaces";
            }
        }
        if (kind == AvroKind::kRecord) {
            for (const JsonNode& field : member(node, "fields").items) {
                types_[index].names.push_back(member(field, "name").text);
                add_part(index, member(field, "type"));
            }
        } else if (kind == AvroKind::kEnum) {
            for (const JsonNode& symbol : member(node, "symbols").items) {
                types_[index].names.push_back(symbol.text);
            }
        } else if (kind == AvroKind::kArray || kind == AvroKind::kMap) {
            add_part(index, member(node, kind == AvroKind::kMap ? "values" : "items"));
        } else if (kind == AvroKind::kFixed) {
            types_[index].size = static_cast<std::size_t>(member(node, "size").integer);
        }
        if (kind == AvroKind::kBytes || kind == AvroKind::kFixed) {
            describe_decimal(types_[index], node);
        }
    }

    // The specification has a logical type ignored if it makes no sense.
    static void describe_decimal(AvroType& type, const JsonNode& node) {
        const JsonNode* logical = node.find("logicalType");
        const JsonNode* precision = node.find("precision");
        const JsonNode* scale = node.find("scale");
        type.scale = scale == nullptr ? 0 : scale->integer;
        if (logical != nullptr && logical->text == "decimal" && precision != nullptr &&
            type.scale >= 0 && type.scale <= precision->integer && precision->integer <= 600 &&
            type.size <= BigInteger::kBytesMax) {
            type.precision = precision->integer;
        }
    }

    AvroTypes types_;
    std::map<std::string, std::size_t> named_;
    std::string fault_;
};

// Between the two's complement of a negative integer and the bytes of its BigInteger.
std::string inverted_if(bool negative, std::string bytes) {
    for (char& byte : bytes) {
        byte = negative ? static_cast<char>(~byte) : byte;
    }
    return bytes;
}

// Nothing: the type holds no decimal, or this one not with all its digits.
std::optional<std::string> avro_decimal(const AvroType& type, const Value& value) {
    if (type.precision == 0 || !value.number()) {
        return std::nullopt;
    }
    Scientific number = Scientific::of(value);
    number.exponent += type.scale;
    auto big = BigInteger::of(number);
    if (!big || (!number.digits.empty() && number.exponent > type.precision)) {
        return std::nullopt;
    }
    const bool lacks_sign = big->bytes.empty() || static_cast<unsigned char>(big->bytes[0]) >= 0x80;
    const std::size_t least = big->bytes.size() + (lacks_sign ? 1 : 0);
    const std::size_t size = type.kind == AvroKind::kFixed ? type.size : least;
    if (size < least) {
        return std::nullopt;
    }
    return inverted_if(big->negative, big->bytes.insert(0, size - big->bytes.size(), '\0'));
}

class AvroReader {
public:
    AvroReader(Machine& machine, const AvroTypes& types, std::string_view bytes)
        : machine_(machine), types_(types), in_(bytes), made_(machine) {}

    Value read() {
        datum(types_[0]);
        return in_.done() ? made_.result()
                          : wrong(in_.failed() ? "they end too early" : "more follows the value");
    }

private:
    Value wrong(std::string_view why) { return undecodable(machine_, "Avro of this schema", why); }
    [[nodiscard]] bool good() const { return !in_.failed() && !machine_.failed(); }
    std::int64_t integer() {
        const std::uint64_t zigzag = in_.varint();
        return static_cast<std::int64_t>(zigzag >> 1 ^ (0 - (zigzag & 1U)));
    }
    std::string_view sized() { return in_.raw(static_cast<std::size_t>(integer())); }
    // Of a symbol or a branch; `count` if it is none.
    std::size_t choice(std::size_t count) {
        const auto index = static_cast<std::size_t>(integer());
        if (index >= count) {
            wrong("a union or enum has no such branch");
        }
        return std::min(index, count);
    }

    Value bytes_or_decimal(const AvroType& type, std::string_view bytes) {
        if (type.precision == 0) {
            return machine_.new_bytes(bytes);
        }
        if (bytes.size() > BigInteger::kBytesMax || !machine_.charge(bytes.size() / 4)) {
            return wrong("a decimal is longer than 256 bytes");
        }
        const bool negative = !bytes.empty() && static_cast<unsigned char>(bytes[0]) >= 0x80;
        Scientific number =
            BigInteger{negative, inverted_if(negative, std::string(bytes))}.scientific();
        number.exponent -= type.scale;
        return value_of_digits(machine_, number, type.scale == 0);
    }

    Value scalar(const AvroType& type) {
        switch (type.kind) {
            case AvroKind::kBoolean:
                return Value::boolean(in_.u8() != 0);
            case AvroKind::kInt:
            case AvroKind::kLong:
                return Value::integer(integer());
            case AvroKind::kFloat:
                return value_of_float(std::bit_cast<float>(in_.u32()));
            case AvroKind::kDouble:
                return value_of_double(std::bit_cast<double>(in_.u64()));
            case AvroKind::kBytes:
                return bytes_or_decimal(type, sized());
            case AvroKind::kString:
                return value_of_text(machine_, sized());
            case AvroKind::kFixed:
                return bytes_or_decimal(type, in_.raw(type.size));
            case AvroKind::kEnum: {
                const std::size_t index = choice(type.names.size());
                return good() ? Value::string(type.names[index]) : Value{};
            }
            default:
                return Value::null();
        }
    }

    void blocks(const AvroType& type) {
        for (std::int64_t count = integer(); count != 0 && good(); count = integer()) {
            if (count < 0) {
                integer();  // its size
            }
            for (; count != 0 && good(); count += count < 0 ? 1 : -1) {
                if (type.kind == AvroKind::kMap) {
                    made_.add(value_of_text(machine_, sized()));
                }
                datum(types_[type.parts[0]]);
            }
        }
    }

    // The builder bounds the depth, because a union only holds what was written inside it.
    void datum(const AvroType& type) {
        if (type.kind == AvroKind::kUnion) {
            if (const std::size_t branch = choice(type.parts.size()); good()) {
                datum(types_[type.parts[branch]]);
            }
        } else if (type.kind == AvroKind::kRecord) {
            made_.open_object();
            for (std::size_t i = 0; i < type.parts.size() && good(); ++i) {
                made_.add(Value::string(type.names[i]));
                datum(types_[type.parts[i]]);
            }
            close();
        } else if (type.kind == AvroKind::kArray || type.kind == AvroKind::kMap) {
            if (type.kind == AvroKind::kMap ? made_.open_object() : made_.open_array()) {
                blocks(type);
            }
            close();
        } else {
            made_.add(scalar(type));
        }
    }
    void close() {
        if (good()) {
            made_.close();
        }
    }

    Machine& machine_;
    const AvroTypes& types_;
    ByteReader in_;
    ValueBuilder made_;
};

class AvroWriter {
public:
    AvroWriter(Machine& machine, const AvroTypes& types, std::string& out)
        : machine_(machine), types_(types), out_(out) {}

    void datum(const AvroType& type, const Value& value, std::string_view name) {
        if (machine_.failed() ||
            !machine_.charge(1 + (value.text_like() ? value.text().size() / 64 : 0))) {
            return;
        }
        if (!fits(type, value)) {
            machine_.fail(FailReason::kType,
                          "'" + std::string(name) + "' of the Avro schema cannot be " +
                              std::string(rules::name(value.type())) +
                              (value.absent() ? "" : " with this value") + remedy(type, value));
        } else if (type.kind == AvroKind::kUnion) {
            const std::size_t branch = branch_for(type, value);
            integer(static_cast<std::int64_t>(branch));
            datum(types_[type.parts[branch]], value, name);
        } else if (type.kind == AvroKind::kRecord) {
            for (std::size_t i = 0; i < type.parts.size(); ++i) {
                datum(types_[type.parts[i]], value.member(type.names[i]), type.names[i]);
            }
        } else if (type.kind == AvroKind::kArray || type.kind == AvroKind::kMap) {
            block(types_[type.parts[0]], value, name);
        } else {
            scalar(type, value);
        }
    }

private:
    static constexpr std::int64_t kMemberLost = 1 << 20;
    static constexpr std::int64_t kNoFit = std::int64_t{1} << 60;

    void integer(std::int64_t n) {
        out_.varint(static_cast<std::uint64_t>(n) << 1 ^ static_cast<std::uint64_t>(n >> 63));
    }
    void sized(std::string_view bytes) {
        integer(static_cast<std::int64_t>(bytes.size()));
        out_.raw(bytes);
    }
    [[nodiscard]] std::string remedy(const AvroType& type, const Value& value) const {
        const auto is_decimal = [this](std::size_t part) { return types_[part].precision != 0; };
        const bool exact = type.precision != 0 || (type.kind == AvroKind::kUnion &&
                                                   std::ranges::any_of(type.parts, is_decimal));
        return exact && value.number()
                   ? "; it has too many digits, so round() it to the scale or raise the precision"
                   : "";
    }
    // How much a type that fits changes the value.
    static int loss(const AvroType& type, const Value& value) {
        const bool plain_decimal = value.is(Type::kDecimal) && value.as_wide() == nullptr;
        switch (type.kind) {
            case AvroKind::kFloat:
                return 3;
            case AvroKind::kDouble:
                return plain_decimal ? 0 : 2;
            case AvroKind::kString:
                return value.is(Type::kString) ? 0 : 1;
            case AvroKind::kBytes:
            case AvroKind::kFixed:
                if (type.precision != 0) {
                    return value.number() ? 1 : 3;
                }
                return value.is(Type::kBytes) ? 0 : 1;
            default:
                return 0;
        }
    }
    // The same with all that lies in the value; kNoFit or more if something of it does not fit.
    [[nodiscard]] std::int64_t whole_loss(const AvroType& type, const Value& value) const {
        if (!machine_.charge(1) || (type.kind != AvroKind::kUnion && !fits(type, value))) {
            return kNoFit;
        }
        std::int64_t sum = 0;
        if (type.kind == AvroKind::kUnion) {
            sum = kNoFit;
            for (const std::size_t part : type.parts) {
                sum = std::min(sum, whole_loss(types_[part], value));
            }
        } else if (type.kind == AvroKind::kRecord) {
            sum = kMemberLost * std::ssize(value.members());
            for (std::size_t i = 0; i < type.parts.size() && sum < kNoFit; ++i) {
                const Value member = value.member(type.names[i]);
                sum += whole_loss(types_[type.parts[i]], member);
                sum += member.undefined() ? 1 : -kMemberLost;
            }
        } else if (type.kind == AvroKind::kMap) {
            for (const auto& member : value.members()) {
                sum = std::min(kNoFit, sum + whole_loss(types_[type.parts[0]], member.value));
            }
        } else if (type.kind == AvroKind::kArray) {
            for (const Value& item : value.items()) {
                sum = std::min(kNoFit, sum + whole_loss(types_[type.parts[0]], item));
            }
        }
        return std::min(kNoFit, sum + loss(type, value));
    }
    // The first of those that keep the value best. Precondition: one fits.
    [[nodiscard]] std::size_t branch_for(const AvroType& type, const Value& value) const {
        const auto fitting = [&](std::size_t part) { return fits(types_[part], value); };
        const bool alone = std::ranges::count_if(type.parts, fitting) == 1;
        std::size_t best = 0;
        std::int64_t least = kNoFit + 1;
        for (std::size_t i = 0; i < type.parts.size(); ++i) {
            if (!fitting(type.parts[i])) {
                continue;
            }
            const std::int64_t lost = alone ? 0 : whole_loss(types_[type.parts[i]], value);
            best = lost < least ? i : best;
            least = std::min(least, lost);
        }
        return best;
    }
    [[nodiscard]] bool fits(const AvroType& type, const Value& value) const {
        switch (type.kind) {
            case AvroKind::kNull:
                return value.absent();
            case AvroKind::kBoolean:
                return value.is(Type::kBoolean);
            case AvroKind::kInt:
                return value.is(Type::kInteger) && std::in_range<std::int32_t>(value.as_integer());
            case AvroKind::kLong:
                return value.is(Type::kInteger);
            case AvroKind::kFloat:
                return value.number() &&
                       std::abs(value.as_decimal()) <= std::numeric_limits<float>::max();
            case AvroKind::kDouble:
                return value.number() && std::isfinite(value.as_decimal());
            case AvroKind::kEnum:
                return value.text_like() &&
                       std::count(type.names.begin(), type.names.end(), value.text()) != 0;
            case AvroKind::kFixed:
                return value.text_like() ? value.text().size() == type.size
                                         : avro_decimal(type, value).has_value();
            case AvroKind::kArray:
                return value.is(Type::kArray);
            case AvroKind::kRecord:
            case AvroKind::kMap:
                return value.is(Type::kObject);
            case AvroKind::kUnion:
                return std::ranges::any_of(
                    type.parts, [&](std::size_t part) { return fits(types_[part], value); });
            default:
                return value.text_like() || avro_decimal(type, value);
        }
    }

    void scalar(const AvroType& type, const Value& value) {
        switch (type.kind) {
            case AvroKind::kNull:
                return;
            case AvroKind::kBoolean:
                return out_.u8(value.as_boolean() ? 1 : 0);
            case AvroKind::kInt:
            case AvroKind::kLong:
                return integer(value.as_integer());
            case AvroKind::kFloat:
                return out_.u32(
                    std::bit_cast<std::uint32_t>(static_cast<float>(value.as_decimal())));
            case AvroKind::kDouble:
                return out_.u64(std::bit_cast<std::uint64_t>(value.as_decimal()));
            case AvroKind::kEnum:
                return integer(std::find(type.names.begin(), type.names.end(), value.text()) -
                               type.names.begin());
            default: {
                const std::optional<std::string> decimal = avro_decimal(type, value);
                const std::string_view bytes = decimal ? *decimal : value.text();
                return type.kind == AvroKind::kFixed ? out_.raw(bytes) : sized(bytes);
            }
        }
    }

    void block(const AvroType& part, const Value& value, std::string_view name) {
        const bool map = value.is(Type::kObject);
        const std::size_t count = map ? value.members().size() : value.items().size();
        integer(static_cast<std::int64_t>(count));
        for (std::size_t i = 0; i < count && !machine_.failed(); ++i) {
            if (map) {
                sized(value.members()[i].key);
            }
            datum(part, map ? value.members()[i].value : value.items()[i], name);
        }
        if (count != 0) {
            integer(0);
        }
    }

    Machine& machine_;
    const AvroTypes& types_;
    ByteWriter out_;
};

class Avro final : public Codec {
public:
    explicit Avro(AvroTypes types) : types_(std::move(types)) {}

    Value decode(Machine& machine, std::string_view bytes, std::string_view) const override {
        return AvroReader(machine, types_, bytes).read();
    }
    Value encode(Machine& machine, const Value& value, std::string_view) const override {
        std::string& out = machine.scratch();
        AvroWriter(machine, types_, out).datum(types_[0], value, "the root");
        return machine.new_bytes(out);
    }

private:
    AvroTypes types_;
};

}  // namespace

MadeCodec make_avro(const JsonNode& schema) {
    auto types = AvroSchemaReader().read(schema);
    if (!types) {
        return tl::unexpected(types.error());
    }
    return std::make_unique<const Avro>(std::move(*types));
}

}  // namespace causeway::rules
