// Protocol Buffers by a schema that is known only at run time, over libprotobuf's reflection.
#include <limits>
#include <utility>
#include <vector>

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format_lite.h>

#include "rules/engine/codecs/codec.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

namespace pb = google::protobuf;
using PbField = pb::FieldDescriptor;

constexpr int kProtobufDepthMax = 30;

// One value of a field: the only one, or that at `index` of a repeated one.
struct ProtobufValue {
    const pb::Message& message;
    const PbField* field;
    int index = -1;

    template <typename T>
    T get(T (pb::Reflection::*single)(const pb::Message&, const PbField*) const,
          T (pb::Reflection::*repeated)(const pb::Message&, const PbField*, int) const) const {
        const pb::Reflection& of = *message.GetReflection();
        return index < 0 ? (of.*single)(message, field) : (of.*repeated)(message, field, index);
    }
    [[nodiscard]] const pb::Message& inner() const {
        const pb::Reflection& of = *message.GetReflection();
        return index < 0 ? of.GetMessage(message, field)
                         : of.GetRepeatedMessage(message, field, index);
    }
};

class ProtobufReader {
public:
    explicit ProtobufReader(Machine& machine) : machine_(machine), made_(machine) {}

    Value read(const pb::Message& message) {
        object(message);
        return made_.result();
    }

private:
    // A field of proto3 that is not sent is zero, and a rule must see that zero.
    void object(const pb::Message& message) {
        const pb::Descriptor& type = *message.GetDescriptor();
        made_.open_object();
        machine_.charge(static_cast<std::uint64_t>(type.field_count()) / 8);
        for (int i = 0; i < type.field_count() && !machine_.failed(); ++i) {
            const PbField* field = type.field(i);
            if (field->has_presence() && !message.GetReflection()->HasField(message, field)) {
                continue;
            }
            made_.add(Value::string(field->name()));
            if (field->is_repeated()) {
                repeated(message, field);
            } else {
                one({message, field});
            }
        }
        made_.close();
    }

    void repeated(const pb::Message& message, const PbField* field) {
        static_cast<void>(field->is_map() ? made_.open_object() : made_.open_array());
        const int size = message.GetReflection()->FieldSize(message, field);
        for (int i = 0; i < size && !machine_.failed(); ++i) {
            const ProtobufValue item{message, field, i};
            if (field->is_map()) {
                one({item.inner(), field->message_type()->map_key()});
                one({item.inner(), field->message_type()->map_value()});
            } else {
                one(item);
            }
        }
        made_.close();
    }

    void one(const ProtobufValue& value) {
        if (value.field->cpp_type() == PbField::CPPTYPE_MESSAGE) {
            object(value.inner());
        } else {
            made_.add(scalar(value));
        }
    }

    Value scalar(const ProtobufValue& value) {
        using R = pb::Reflection;
        switch (value.field->cpp_type()) {
            case PbField::CPPTYPE_INT32:
                return Value::integer(value.get(&R::GetInt32, &R::GetRepeatedInt32));
            case PbField::CPPTYPE_INT64:
                return Value::integer(value.get(&R::GetInt64, &R::GetRepeatedInt64));
            case PbField::CPPTYPE_UINT32:
                return Value::integer(value.get(&R::GetUInt32, &R::GetRepeatedUInt32));
            case PbField::CPPTYPE_UINT64:
                return value_of_unsigned(machine_, value.get(&R::GetUInt64, &R::GetRepeatedUInt64));
            case PbField::CPPTYPE_FLOAT:
                return value_of_float(value.get(&R::GetFloat, &R::GetRepeatedFloat));
            case PbField::CPPTYPE_DOUBLE:
                return value_of_double(value.get(&R::GetDouble, &R::GetRepeatedDouble));
            case PbField::CPPTYPE_BOOL:
                return Value::boolean(value.get(&R::GetBool, &R::GetRepeatedBool));
            case PbField::CPPTYPE_ENUM: {
                const int number = value.get(&R::GetEnumValue, &R::GetRepeatedEnumValue);
                const auto* known = value.field->enum_type()->FindValueByNumber(number);
                return known != nullptr ? Value::string(known->name()) : Value::integer(number);
            }
            default: {
                const std::string text = value.get(&R::GetString, &R::GetRepeatedString);
                return value.field->type() == PbField::TYPE_BYTES ? machine_.new_bytes(text)
                                                                  : value_of_text(machine_, text);
            }
        }
    }

    Machine& machine_;
    ValueBuilder made_;
};

class ProtobufWriter {
public:
    explicit ProtobufWriter(Machine& machine) : machine_(machine) {}

    void fill(pb::Message& message, const Value& value) {
        const pb::Descriptor& type = *message.GetDescriptor();
        for (const Member& member :
             want_object(machine_, value).value_or(std::span<const Member>{})) {
            const PbField* field = type.FindFieldByName(std::string(member.key));
            if (field == nullptr) {
                machine_.fail(FailReason::kType, type.name() + " has no field '" +
                                                     std::string(member.key.substr(0, 64)) + "'");
            }
            if (field == nullptr || machine_.failed()) {
                return;
            }
            if (!member.value.absent()) {
                set(message, field, member.value);
            }
        }
    }

private:
    void set(pb::Message& message, const PbField* field, const Value& value) {
        if (field->is_map()) {
            for (const Member& one :
                 want_object(machine_, value).value_or(std::span<const Member>{})) {
                pb::Message& entry = *message.GetReflection()->AddMessage(&message, field);
                const PbField* key = field->message_type()->map_key();
                const bool text = key->cpp_type() == PbField::CPPTYPE_STRING;
                put(entry, key, text ? Value::string(one.key) : exact_number_of(machine_, one.key));
                put(entry, field->message_type()->map_value(), one.value);
            }
        } else if (field->is_repeated()) {
            for (const Value& item :
                 want_array(machine_, value).value_or(std::span<const Value>{})) {
                put(message, field, item);
            }
        } else {
            put(message, field, value);
        }
    }

    template <typename T, typename Wide>
    T narrow(Wide number, const PbField* field) {
        if (number < static_cast<Wide>(std::numeric_limits<T>::lowest()) ||
            number > static_cast<Wide>(std::numeric_limits<T>::max())) {
            machine_.fail(FailReason::kArithmetic, "the number does not fit " + field->name());
            return 0;
        }
        return static_cast<T>(number);
    }

    int enum_number(const PbField* field, const Value& value) {
        const pb::EnumDescriptor& type = *field->enum_type();
        const auto* known = value.text_like()
                                ? type.FindValueByName(std::string(value.text()))
                                : type.FindValueByNumber(narrow<int>(integer(value), field));
        if (known == nullptr) {
            machine_.fail(FailReason::kType, type.name() + " has no such value");
        }
        return (known == nullptr ? type.value(0) : known)->number();
    }
    std::int64_t integer(const Value& value) { return want_integer(machine_, value).value_or(0); }
    double number(const Value& value) { return want_finite(machine_, value); }

    void put(pb::Message& message, const PbField* field, const Value& value) {
        using R = pb::Reflection;
        const R& of = *message.GetReflection();
        const auto store = [&](auto single, auto repeated, auto made) {
            (of.*(field->is_repeated() ? repeated : single))(&message, field, std::move(made));
        };
        if (machine_.failed() ||
            !machine_.charge(2 + (value.text_like() ? value.text().size() / 64 : 0))) {
            return;
        }
        switch (field->cpp_type()) {
            case PbField::CPPTYPE_INT32:
                return store(&R::SetInt32, &R::AddInt32,
                             narrow<std::int32_t>(integer(value), field));
            case PbField::CPPTYPE_INT64:
                return store(&R::SetInt64, &R::AddInt64, integer(value));
            case PbField::CPPTYPE_UINT32:
                return store(&R::SetUInt32, &R::AddUInt32,
                             narrow<std::uint32_t>(integer(value), field));
            case PbField::CPPTYPE_UINT64:
                return store(&R::SetUInt64, &R::AddUInt64, want_unsigned(machine_, value));
            case PbField::CPPTYPE_FLOAT:
                return store(&R::SetFloat, &R::AddFloat, narrow<float>(number(value), field));
            case PbField::CPPTYPE_DOUBLE:
                return store(&R::SetDouble, &R::AddDouble, number(value));
            case PbField::CPPTYPE_BOOL:
                return store(
                    &R::SetBool, &R::AddBool,
                    (value.is(Type::kBoolean) ? value : machine_.fail_type("a boolean", value))
                        .is_true());
            case PbField::CPPTYPE_ENUM:
                return store(&R::SetEnumValue, &R::AddEnumValue, enum_number(field, value));
            case PbField::CPPTYPE_STRING:
                return store(&R::SetString, &R::AddString,
                             std::string(field->type() == PbField::TYPE_BYTES && value.text_like()
                                             ? value.text()
                                             : want_text(machine_, value)));
            case PbField::CPPTYPE_MESSAGE:
                return fill(*(field->is_repeated() ? of.AddMessage(&message, field)
                                                   : of.MutableMessage(&message, field)),
                            value);
        }
    }

    Machine& machine_;
};

// Two bytes can make a message of any size, so each is paid for before the library makes it. What
// is damaged is left for the library to refuse.
void charge_messages(Machine& machine, const pb::Descriptor& type, pb::io::CodedInputStream& in,
                     int depth) {
    using Wire = pb::internal::WireFormatLite;
    bool good = depth <= kProtobufDepthMax &&
                machine.charge(1 + static_cast<std::uint64_t>(type.field_count()) / 8);
    while (good && !machine.failed()) {
        const std::uint32_t tag = in.ReadTag();
        const int number = Wire::GetTagFieldNumber(tag);
        const PbField* field = type.IsExtensionNumber(number)
                                   ? type.file()->pool()->FindExtensionByNumber(&type, number)
                                   : type.FindFieldByNumber(number);
        const pb::Descriptor* inner = field == nullptr ? nullptr : field->message_type();
        const Wire::WireType wire = Wire::GetTagWireType(tag);
        if (inner != nullptr && wire == Wire::WIRETYPE_LENGTH_DELIMITED) {
            const auto outer = in.ReadLengthAndPushLimit();
            charge_messages(machine, *inner, in, depth + 1);
            good = in.CheckEntireMessageConsumedAndPopLimit(outer);
        } else if (inner != nullptr && wire == Wire::WIRETYPE_START_GROUP) {
            charge_messages(machine, *inner, in, depth + 1);
        } else {
            good = tag != 0 && Wire::SkipField(&in, tag);  // false at the end of a group
        }
    }
}

// A schema's own options say nothing about the bytes, and the library reads their values with a
// recursion that has no bound.
void drop_custom_options(pb::Message& part) {
    const pb::Reflection& of = *part.GetReflection();
    std::vector<const PbField*> fields;
    of.ListFields(part, &fields);
    for (const PbField* field : fields) {
        if (field->message_type() != nullptr && !field->is_repeated()) {
            drop_custom_options(*of.MutableMessage(&part, field));
        }
        const bool several = field->message_type() != nullptr && field->is_repeated();
        for (int i = several ? of.FieldSize(part, field) - 1 : -1; i >= 0; --i) {
            pb::Message* item = of.MutableRepeatedMessage(&part, field, i);
            const auto* option = dynamic_cast<const pb::UninterpretedOption*>(item);
            if (option == nullptr) {
                drop_custom_options(*item);
            } else if (option->name_size() != 1 || option->name(0).is_extension() ||
                       option->has_aggregate_value()) {
                of.SwapElements(&part, field, i, of.FieldSize(part, field) - 1);
                of.RemoveLast(&part, field);
            }
        }
    }
}

// Keeps the first thing that is wrong with a schema.
class SchemaFault final : public pb::io::ErrorCollector, public pb::DescriptorPool::ErrorCollector {
public:
    void AddError(int line, pb::io::ColumnNumber column, const std::string& message) override {
        keep("line " + std::to_string(line + 1) + ", column " + std::to_string(column + 1),
             message);
    }
    void AddError(const std::string&, const std::string& element, const pb::Message*, ErrorLocation,
                  const std::string& message) override {
        keep(element, message);
    }
    [[nodiscard]] const std::string& text() const { return text_; }

private:
    void keep(const std::string& place, const std::string& message) {
        text_ = text_.empty() ? place + ": " + message : text_;
    }
    std::string text_;
};

class Protobuf final : public Codec {
public:
    // Errors: a file does not make sense, or there is no such message.
    Result<> build(const pb::FileDescriptorSet& set, std::string_view message) {
        for (const pb::FileDescriptorProto& file : set.file()) {
            // The well-known types, such as Timestamp, come with the library.
            if (pb::DescriptorPool::generated_pool()->FindFileByName(file.name()) != nullptr) {
                continue;
            }
            SchemaFault fault;
            last_ = pool_.BuildFileCollectingErrors(file, &fault);
            if (last_ == nullptr) {
                return fail(fault.text());
            }
        }
        if (last_ == nullptr || last_->message_type_count() == 0) {
            return fail("it defines no message");
        }
        usual_ = message.empty() && last_->message_type_count() == 1 ? last_->message_type(0)
                                                                     : find(message);
        if (usual_ == nullptr && !message.empty()) {
            return fail("it has no message '" + std::string(message) + "'");
        }
        return {};
    }

    Value decode(Machine& machine, std::string_view bytes, std::string_view type) const override {
        const auto message = new_message(machine, type);
        if (!message || !machine.charge(8 + bytes.size() / 8)) {
            return {};
        }
        const pb::LogSilencer quiet;  // or devices could fill the standard error
        const auto* data = reinterpret_cast<const std::uint8_t*>(bytes.data());
        pb::io::CodedInputStream ahead(data, static_cast<int>(bytes.size()));
        charge_messages(machine, *message->GetDescriptor(), ahead, 0);
        if (machine.failed()) {
            return {};
        }
        pb::io::CodedInputStream in(data, static_cast<int>(bytes.size()));
        in.SetRecursionLimit(kProtobufDepthMax);
        if (!message->ParseFromCodedStream(&in) || !in.ConsumedEntireMessage()) {
            return undecodable(machine, "Protobuf message " + message->GetTypeName(),
                               "a field is damaged, cut off, or required and missing");
        }
        return ProtobufReader(machine).read(*message);
    }

    Value encode(Machine& machine, const Value& value, std::string_view type) const override {
        const auto message = new_message(machine, type);
        if (!message) {
            return {};
        }
        ProtobufWriter(machine).fill(*message, value);
        if (!message->IsInitialized()) {
            return machine.fail(FailReason::kType, "a required field is missing: " +
                                                       message->InitializationErrorString());
        }
        return machine.new_bytes(message->SerializeAsString());
    }

private:
    // By its full name, or by that within the package.
    [[nodiscard]] const pb::Descriptor* find(std::string_view name) const {
        const pb::Descriptor* whole = pool_.FindMessageTypeByName(std::string(name));
        return whole != nullptr
                   ? whole
                   : pool_.FindMessageTypeByName(last_->package() + "." + std::string(name));
    }
    std::unique_ptr<pb::Message> new_message(Machine& machine, std::string_view name) const {
        const pb::Descriptor* type = name.empty() ? usual_ : find(name);
        if (type == nullptr) {
            machine.fail(FailReason::kType, name.empty()
                                                ? "the schema has several messages: name one"
                                                : "the schema has no message of this name");
            return nullptr;
        }
        return std::unique_ptr<pb::Message>(factory_.GetPrototype(type)->New());
    }

    pb::DescriptorPool pool_{pb::DescriptorPool::generated_pool()};
    mutable pb::DynamicMessageFactory factory_;  // is safe on several threads
    const pb::FileDescriptor* last_ = nullptr;
    const pb::Descriptor* usual_ = nullptr;
};

MadeCodec protobuf_of(pb::FileDescriptorSet& set, std::string_view message) {
    drop_custom_options(set);
    auto codec = std::make_unique<Protobuf>();
    if (auto built = codec->build(set, message); !built) {
        return tl::unexpected(built.error());
    }
    return std::unique_ptr<const Codec>(std::move(codec));
}

// The parser of .proto files calls itself for each open brace.
bool nested_too_deeply(std::string_view source) {
    pb::io::ArrayInputStream in(source.data(), static_cast<int>(source.size()));
    SchemaFault ignored;
    pb::io::Tokenizer tokens(&in, &ignored);
    int depth = 0;
    while (tokens.Next()) {
        const std::string& token = tokens.current().text;
        depth += (token == "{" ? 1 : 0) - (token == "}" && depth > 0 ? 1 : 0);
        if (depth > kProtobufDepthMax) {
            return true;
        }
    }
    return false;
}

}  // namespace

MadeCodec make_protobuf_of_source(std::string_view source, std::string_view message) {
    if (nested_too_deeply(source)) {
        return fail("it is nested too deeply");
    }
    const pb::LogSilencer quiet;
    pb::FileDescriptorSet set;
    pb::io::ArrayInputStream in(source.data(), static_cast<int>(source.size()));
    SchemaFault fault;
    pb::io::Tokenizer tokens(&in, &fault);
    pb::compiler::Parser parser;
    parser.RecordErrorsTo(&fault);
    if (!parser.Parse(&tokens, set.add_file()) || !fault.text().empty()) {
        return fail(fault.text());
    }
    set.mutable_file(0)->set_name("source.proto");
    return protobuf_of(set, message);
}

MadeCodec make_protobuf_of_set(std::string_view set, std::string_view message) {
    const pb::LogSilencer quiet;
    pb::FileDescriptorSet files;
    if (!files.ParseFromArray(set.data(), static_cast<int>(set.size()))) {
        return fail("it is not what `protoc --include_imports --descriptor_set_out` writes");
    }
    return protobuf_of(files, message);
}

}  // namespace causeway::rules
