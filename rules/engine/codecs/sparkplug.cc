// Sparkplug B: Protobuf with a fixed schema, whose names and numbers are those of «Sparkplug 3.0
// §6.4». Each metric also gets `value`, so that a rule need not know which field holds it.
#include <algorithm>

#include "core/base/check.h"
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

// The data types 1 to 4 are signed integers of 8 to 64 bits, and are sent as unsigned ones.
Value metric_value(Machine& machine, const Value& metric) {
    const auto members = metric.members();
    const auto held = std::find_if(members.begin(), members.end(),
                                   [](const Member& one) { return one.key.ends_with("_value"); });
    if (held == members.end()) {
        return Value::null();
    }
    const Value type = metric.member("datatype");
    if (!type.is(Type::kInteger) || type.as_integer() < 1 || type.as_integer() > 4 ||
        (held->key != "int_value" && held->key != "long_value")) {
        return held->value;
    }
    const std::int64_t unused = 64 - (std::int64_t{4} << type.as_integer());
    return Value::integer(
        static_cast<std::int64_t>(want_unsigned(machine, held->value) << unused) >> unused);
}

// The payload, with `value` of each metric put in or taken out.
Value with_metrics(Machine& machine, const Value& payload, bool with_value) {
    ValueBuilder made(machine);
    made.open_object();
    for (const Member& member : want_object(machine, payload).value_or(std::span<const Member>{})) {
        made.add(Value::string(member.key));
        if (member.key != "metrics" || !member.value.is(Type::kArray)) {
            made.add(member.value);
            continue;
        }
        made.open_array();
        for (const Value& metric : member.value.items()) {
            if (!want_object(machine, metric) || !made.open_object()) {
                return {};
            }
            for (const Member& part : metric.members()) {
                if (part.key != "value") {
                    made.add(Value::string(part.key));
                    made.add(part.value);
                }
            }
            if (with_value) {
                made.add(Value::string("value"));
                made.add(metric_value(machine, metric));
            } else if (!metric.member("value").absent() && metric_value(machine, metric).absent()) {
                return machine.fail(FailReason::kType,
                                    "a metric needs its value in a field such as int_value");
            }
            made.close();
        }
        made.close();
    }
    made.close();
    return made.result();
}

class Sparkplug final : public Codec {
public:
    Sparkplug() {
        auto made = make_protobuf_of_source(sparkplug_schema(), "Payload");
        CW_CHECK(made.has_value());
        protobuf_ = std::move(*made);
    }

    Value decode(Machine& machine, std::string_view bytes, std::string_view) const override {
        return with_metrics(machine, protobuf_->decode(machine, bytes, {}), true);
    }
    Value encode(Machine& machine, const Value& value, std::string_view) const override {
        return protobuf_->encode(machine, with_metrics(machine, value, false), {});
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
