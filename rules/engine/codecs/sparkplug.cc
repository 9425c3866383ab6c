// Sparkplug B: Protobuf with a fixed schema, whose names and numbers are those of «Sparkplug 3.0
// §6.4». Each metric also gets `value`, so that a rule need not know which field holds it.
#include <algorithm>
#include <type_traits>

#include "core/base/check.h"
#include "core/base/encoding.h"
#include "rules/engine/codecs/births.h"
#include "rules/engine/codecs/codec.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

// The six kinds of plain value, with their numbers from `first` on.
std::string plain_values(int first) {
    std::string fields;
    for (const char* field : {"uint32 int", "uint64 long", "float float", "double double",
                              "bool boolean", "string string"}) {
        fields.append("optional ").append(field).append("_value = ");
        fields.append(std::to_string(first++)).append("; ");
    }
    return fields;
}

std::string sparkplug_schema() {
    return R"(syntax = "proto2";
message Payload { optional uint64 timestamp = 1; repeated Metric metrics = 2; optional uint64 seq = 3;
  optional string uuid = 4; optional bytes body = 5; }
message MetaData { optional bool is_multi_part = 1; optional string content_type = 2;
  optional uint64 size = 3; optional uint64 seq = 4; optional string file_name = 5;
  optional string file_type = 6; optional string md5 = 7; optional string description = 8; }
message PropertySet { repeated string keys = 1; repeated PropertyValue values = 2; }
message PropertySetList { repeated PropertySet propertyset = 1; }
message DataSet { optional uint64 num_of_columns = 1; repeated string columns = 2;
  repeated uint32 types = 3; repeated Row rows = 4; }
message Row { repeated DataSetValue elements = 1; }
message Template { optional string version = 1; repeated Metric metrics = 2;
  repeated Parameter parameters = 3; optional string template_ref = 4; optional bool is_definition = 5; }
message Metric { optional string name = 1; optional uint64 alias = 2; optional uint64 timestamp = 3;
  optional uint32 datatype = 4; optional bool is_historical = 5; optional bool is_transient = 6;
  optional bool is_null = 7; optional MetaData metadata = 8; optional PropertySet properties = 9;
  optional bytes bytes_value = 16; optional DataSet dataset_value = 17;
  optional Template template_value = 18; )" +
           plain_values(10) + R"(}
message PropertyValue { optional uint32 type = 1; optional bool is_null = 2;
  optional PropertySet propertyset_value = 9; optional PropertySetList propertysets_value = 10; )" +
           plain_values(3) + "} message DataSetValue { " + plain_values(1) +
           "} message Parameter { optional string name = 1; optional uint32 type = 2; " +
           plain_values(3) + "}";
}

// Numbers of data types.
constexpr std::int64_t kInt8 = 1;
constexpr std::int64_t kInt64 = 4;
constexpr std::int64_t kInt8Array = 22;
constexpr std::int64_t kBooleanArray = 32;
constexpr std::int64_t kStringArray = 33;
constexpr std::int64_t kDateTimeArray = 34;

std::span<const Value> items_of(const Value& value) {
    return value.is(Type::kArray) ? value.items() : std::span<const Value>{};
}

// The field with the value of a metric, a parameter, a property or a cell. Null: there is none.
const Member* typed_field(const Value& holder) {
    const auto members = holder.members();
    const auto held = std::find_if(members.begin(), members.end(),
                                   [](const Member& one) { return one.key.ends_with("_value"); });
    return held == members.end() ? nullptr : &*held;
}

bool is_signed_in(const Member& field, const Value& type) {
    return (field.key == "int_value" || field.key == "long_value") && type.is(Type::kInteger) &&
           type.as_integer() >= kInt8 && type.as_integer() <= kInt64;
}

// A copy in which `key` has `value`, or is gone if that is undefined.
Value with_field(Machine& machine, const Value& object, std::string_view key, const Value& value) {
    const auto members = want_object(machine, object).value_or(std::span<const Member>{});
    auto* copy = machine.arena().make<Member>(members.size() + 1);
    if (copy == nullptr || !machine.charge(1 + members.size() / 4)) {
        return out_of_memory(machine);
    }
    Member* end = std::copy(members.begin(), members.end(), copy);
    Member* at = std::find_if(copy, end, [key](const Member& one) { return one.key == key; });
    *at = {key, value};
    end = std::remove_if(copy, std::max(end, at + 1),
                         [](const Member& one) { return one.value.undefined(); });
    return Value::object({copy, end});
}

// An array or an object of `count` parts, which `part` makes of their index.
template <typename Part>
Value collected(Machine& machine, std::size_t count, const Part& part) {
    using Made = decltype(part(count));
    Made* parts = machine.arena().make<Made>(count);
    if (parts == nullptr || !machine.charge(1 + count / 8)) {
        return out_of_memory(machine);
    }
    for (std::size_t i = 0; i < count && !machine.failed(); ++i) {
        parts[i] = part(i);
    }
    if (machine.failed()) {
        return {};
    }
    if constexpr (std::is_same_v<Made, Member>) {
        return object_of({parts, count});
    } else {
        return Value::array({parts, count});
    }
}

// Adds what the types of the parts say about their values. The typed fields stay as they came.
class SparkplugReader {
public:
    explicit SparkplugReader(Machine& machine) : machine_(machine) {}

    // Of a payload or a template.
    Value with_values(const Value& whole) {
        const auto metrics = items_of(whole.member("metrics"));
        return with_field(
            machine_, whole, "metrics",
            collected(machine_, metrics.size(), [&](std::size_t i) { return metric(metrics[i]); }));
    }

private:
    Value metric(Value one) {
        if (const Value set = one.member("properties"); set.is(Type::kObject)) {
            one = with_field(machine_, one, "properties",
                             with_field(machine_, set, "by_name", properties(set)));
        }
        return with_field(machine_, one, "value", held(one, one.member("datatype")));
    }

    Value held(const Value& holder, const Value& type) {
        const Member* field = machine_.failed() ? nullptr : typed_field(holder);
        if (field == nullptr || holder.member("is_null").is_true()) {
            return Value::null();
        }
        const Value& value = field->value;
        if (is_signed_in(*field, type)) {  // It is sent as an unsigned one.
            const std::int64_t unused = 64 - (std::int64_t{4} << type.as_integer());
            return Value::integer(
                static_cast<std::int64_t>(want_unsigned(machine_, value) << unused) >> unused);
        }
        if (field->key == "bytes_value" && type.is(Type::kInteger)) {
            const Value array = unpacked(type.as_integer(), value.text());
            return array.undefined() ? value : array;
        }
        if (field->key == "propertysets_value") {
            const auto sets = items_of(value.member("propertyset"));
            return collected(machine_, sets.size(),
                             [&](std::size_t i) { return properties(sets[i]); });
        }
        if (field->key == "propertyset_value") {
            return properties(value);
        }
        if (field->key == "dataset_value") {
            return with_field(machine_, value, "records", records(value));
        }
        return field->key == "template_value" ? instance(value) : value;
    }

    Value properties(const Value& set) {
        const auto keys = items_of(set.member("keys"));
        const auto values = items_of(set.member("values"));
        return collected(machine_, std::min(keys.size(), values.size()), [&](std::size_t i) {
            return Member{want_text(machine_, keys[i]), held(values[i], values[i].member("type"))};
        });
    }

    Value records(const Value& set) {
        const auto columns = items_of(set.member("columns"));
        const auto rows = items_of(set.member("rows"));
        const Value types = set.member("types");
        return collected(machine_, rows.size(), [&](std::size_t row) {
            const auto cells = items_of(rows[row].member("elements"));
            return collected(machine_, std::min(columns.size(), cells.size()), [&](std::size_t i) {
                return Member{want_text(machine_, columns[i]),
                              held(cells[i], types.element(static_cast<std::int64_t>(i) + 1))};
            });
        });
    }

    Value instance(const Value& sent) {
        const auto parameters = items_of(sent.member("parameters"));
        const Value valued = collected(machine_, parameters.size(), [&](std::size_t i) {
            const Value& one = parameters[i];
            return with_field(machine_, one, "value", held(one, one.member("type")));
        });
        const Value whole = with_field(machine_, with_values(sent), "parameters", valued);
        return with_field(machine_, whole, "by_name", by_name(items_of(whole.member("metrics"))));
    }

    // Of a data set or a template only the short form, or the size would double with each level.
    Value by_name(std::span<const Value> metrics) {
        const auto is_named = [](const Value& one) { return one.member("name").text_like(); };
        auto next = metrics.begin();
        const auto count = std::count_if(metrics.begin(), metrics.end(), is_named);
        return collected(machine_, static_cast<std::size_t>(count), [&](std::size_t) {
            next = std::find_if(next, metrics.end(), is_named);
            const Value& one = *next++;
            Value value = one.member("value");
            if (value.is(Type::kObject)) {
                value = value.member(value.member("records").undefined() ? "by_name" : "records");
            }
            return Member{want_text(machine_, one.member("name")), value};
        });
    }

    // Undefined: the type is no array's, or the bytes are none of it.
    Value unpacked(std::int64_t type, std::string_view bytes) {
        if (type == kBooleanArray || type == kStringArray) {
            return type == kBooleanArray ? booleans(bytes) : texts(bytes);
        }
        if (type < kInt8Array || type > kDateTimeArray) {
            return {};
        }
        constexpr std::string_view kLetters = "bhiqBHIQfd  q";
        constexpr std::string_view kSizes = "1248124848  8";
        const auto which = static_cast<std::size_t>(type - kInt8Array);
        const auto size = static_cast<std::size_t>(kSizes[which] - '0');
        if (bytes.size() % size != 0) {
            return {};
        }
        return collected(machine_, bytes.size() / size, [&](std::size_t i) {
            return packed_number(machine_, kLetters[which], bytes.substr(i * size, size), true);
        });
    }

    // Their number in four bytes, and then a bit for each, from the highest on.
    Value booleans(std::string_view bytes) {
        const std::size_t count = ByteReader(bytes).u32();
        if (bytes.size() < 4 + (count + 7) / 8) {
            return {};
        }
        return collected(machine_, count, [&](std::size_t i) {
            return Value::boolean((static_cast<unsigned char>(bytes[4 + i / 8]) & 0x80U >> i % 8) !=
                                  0);
        });
    }

    // A zero ends each.
    Value texts(std::string_view bytes) {
        if (!bytes.empty() && bytes.back() != '\0') {
            return {};
        }
        const auto count = std::count(bytes.begin(), bytes.end(), '\0');
        return collected(machine_, static_cast<std::size_t>(count), [&](std::size_t) {
            const std::string_view text = bytes.substr(0, bytes.find('\0'));
            bytes.remove_prefix(text.size() + 1);
            return value_of_text(machine_, text);
        });
    }

    Machine& machine_;
};

// Without what the reader adds, and with a negative integer as it is sent.
Value metric_to_send(Machine& machine, Value metric) {
    if (!want_object(machine, metric)) {
        return {};
    }
    const Member* field = typed_field(metric);
    const Value type = metric.member("datatype");
    if (field == nullptr && !metric.member("value").absent()) {
        return machine.fail(FailReason::kType,
                            "a metric needs its value in a field such as int_value");
    }
    if (field != nullptr && is_signed_in(*field, type) && field->value.is(Type::kInteger) &&
        field->value.as_integer() < 0) {
        const bool is_long = field->key == "long_value";
        const std::int64_t bits = std::min<std::int64_t>(4 << type.as_integer(), is_long ? 64 : 32);
        if (field->value.as_integer() >> (bits - 1) != -1) {
            return machine.fail(FailReason::kArithmetic, "the number does not fit its datatype");
        }
        const auto sent = static_cast<std::uint64_t>(field->value.as_integer());
        metric = with_field(machine, metric, field->key,
                            value_of_unsigned(machine, is_long ? sent : sent & 0xFFFF'FFFFU));
    }
    if (const Value set = metric.member("properties"); set.is(Type::kObject)) {
        metric = with_field(machine, metric, "properties", with_field(machine, set, "by_name", {}));
    }
    return with_field(machine, metric, "value", {});
}

class Sparkplug final : public Codec {
public:
    Sparkplug() {
        auto made = make_protobuf_of_source(sparkplug_schema(), "Payload");
        CW_CHECK(made.has_value());
        protobuf_ = std::move(*made);
    }

    Value decode(Machine& machine, std::string_view bytes, std::string_view) const override {
        std::string whole;
        if (const MessageView& message = machine.message();
            message.birth && bytes == message.payload) {
            whole = completed_by_birth(machine, bytes, *message.birth);
            bytes = whole;
        }
        return SparkplugReader(machine).with_values(protobuf_->decode(machine, bytes, {}));
    }
    Value encode(Machine& machine, const Value& value, std::string_view) const override {
        const auto metrics = items_of(value.member("metrics"));
        const Value sent = collected(machine, metrics.size(), [&](std::size_t i) {
            return metric_to_send(machine, metrics[i]);
        });
        return protobuf_->encode(
            machine, metrics.empty() ? value : with_field(machine, value, "metrics", sent), {});
    }

private:
    std::unique_ptr<const Codec> protobuf_;
};

}  // namespace

const Codec& sparkplug_codec() {
    static const Sparkplug codec;
    return codec;
}

}  // namespace causeway::rules
