#include "rules/engine/definitions.h"

#include <utility>
#include <vector>

#include "core/base/digits.h"
#include "rules/engine/document.h"
#include "rules/engine/functions.h"
#include "rules/engine/rule_reader.h"

namespace causeway::rules {
namespace {

std::vector<std::string> names_in(const FileReader& file, const JsonNode& object,
                                  std::string_view key) {
    std::vector<std::string> names;
    const JsonNode* list = object.find(key);
    if (list != nullptr && file.want(*list, JsonNode::Kind::kArray, "'" + std::string(key) + "'")) {
        for (const JsonNode& item : list->items) {
            file.want(item, JsonNode::Kind::kString, "a name");
            names.push_back(item.text);
        }
    }
    return names;
}

MadeCodec read_protobuf(const FileReader& file, const JsonNode& object) {
    file.check_keys(object,
                    {"schema", "description", "type", "source", "descriptor_set", "message"});
    const std::string message = file.string(object, "message", "");
    const std::string source = file.string(object, "source", "");
    const std::string encoded = file.string(object, "descriptor_set", "");
    if (source.empty() == encoded.empty()) {
        return fail("it needs either 'source', the text of a .proto file, or 'descriptor_set'");
    }
    std::string set;
    if (!decode_base64(encoded, set)) {
        return fail("'descriptor_set' is not base64");
    }
    return set.empty() ? make_protobuf_of_source(source, message)
                       : make_protobuf_of_set(set, message);
}

MadeCodec read_codec(const FileReader& file, const JsonNode& object) {
    const std::string type = file.string(object, "type", "");
    if (type == "protobuf") {
        return read_protobuf(file, object);
    }
    if (type == "avro") {
        file.check_keys(object, {"schema", "description", "type", "source"});
        const JsonNode* source = object.find("source");
        return source == nullptr ? fail("it needs 'source', the Avro schema") : make_avro(*source);
    }
    if (type == "struct") {
        file.check_keys(object, {"schema", "description", "type", "format", "fields"});
        return make_struct(file.string(object, "format", ""), names_in(file, object, "fields"));
    }
    if (type != "csv") {
        return fail("'type' must be json, protobuf, avro, struct or csv");
    }
    file.check_keys(object, {"schema", "description", "type", "columns", "separator", "lines"});
    const std::string separator = file.string(object, "separator", ",");
    if (separator.size() != 1 || separator.find_first_of("\"\r\n") == 0) {
        return fail("'separator' must be one ASCII character, and no quote or line end");
    }
    return make_csv(
        {names_in(file, object, "columns"), separator[0], file.boolean(object, "lines", false)});
}

// lookup(table, key [, default])
Value lookup(Machine& machine, std::span<const Value> args) {
    const Value otherwise = args.size() > 2 ? args[2] : Value{};
    if (args[1].absent()) {
        return otherwise;
    }
    // The compiler has seen to it that the table is there.
    const Definitions::Table& table = *machine.definitions()->table(args[0].text());
    const auto found = table.find(want_printable(machine, args[1]));
    return found == table.end() ? otherwise : found->second;
}

// unpack(format, bytes) and pack(format, value, …)
template <bool kPacks>
Value by_struct(Machine& machine, std::span<const Value> args) {
    const std::string_view format = want_text(machine, args[0]);
    if (machine.failed() || !machine.charge(4 + format.size() / 4)) {
        return {};
    }
    const MadeCodec codec = make_struct(format, {});
    if (!codec) {
        return machine.fail(FailReason::kType, codec.error().message);
    }
    if (kPacks) {
        return (*codec)->encode(machine, Value::array(args.subspan(1)), {});
    }
    return args[1].text_like() ? (*codec)->decode(machine, args[1].text(), {})
                               : machine.fail_type("a text", args[1]);
}

// matches_schema(value, schema) and schema_error(value, schema)
template <bool kExplains>
Value by_json_schema(Machine& machine, std::span<const Value> args) {
    // The compiler has seen to it that the schema is there.
    const JsonSchema& schema = *machine.definitions()->json_schema(args[1].text());
    std::string why;
    const bool matches = schema.matches(machine, args[0], kExplains ? &why : nullptr);
    if (machine.failed()) {
        return {};
    }
    if (!kExplains) {
        return Value::boolean(matches);
    }
    return matches ? Value::null() : machine.new_string(why);
}

constexpr FunctionSpec kDefinitionFunctions[] = {
    {"matches_schema", by_json_schema<false>, 2, 2, Absent::kSeen},
    {"schema_error", by_json_schema<true>, 2, 2, Absent::kSeen},
    {"lookup", lookup, 2, 3, Absent::kSeen},
    {"unpack", by_struct<false>, 2, 2},
    {"pack", by_struct<true>, 1, kArgsMax},
};

}  // namespace

std::span<const FunctionSpec> definition_functions() { return kDefinitionFunctions; }

std::string_view Definitions::kind_of(const JsonNode& object) {
    for (const std::string_view other : {"id", "sql", "sink", "queue", "stream"}) {
        if (object.find(other) != nullptr) {
            return {};
        }
    }
    for (const std::string_view kind : {"table", "schema", "product"}) {
        if (object.find(kind) != nullptr) {
            return kind;
        }
    }
    return {};
}

void Definitions::read(const FileReader& file, const JsonNode& object) {
    const std::string_view kind = kind_of(object);
    file.string(object, "description", "");
    if (kind == "table") {
        read_table(file, object);
    } else if (kind == "schema") {
        read_schema(file, object);
    } else {
        read_product(file, object);
    }
}

void Definitions::read_table(const FileReader& file, const JsonNode& object) {
    file.check_keys(object, {"table", "description", "rows"});
    Table& table = tables_[file.identifier(object, "table")];
    const JsonNode* rows = object.find("rows");
    if (rows == nullptr || !rows->is(JsonNode::Kind::kObject)) {
        return file.report(object.offset,
                           "a table needs 'rows': an object with a value for each key");
    }
    // As a payload is read, so that its numbers compare alike.
    Document document(kFileBytesMax, kJsonDepthMax);
    bool ok = false;
    const auto all =
        document.decode(file.text().substr(rows->offset, rows->end - rows->offset), values_, ok);
    if (!ok || !all) {
        return file.report(rows->offset, "the tables take more than 64 MiB of memory");
    }
    for (const Member& row : all->members()) {
        table.emplace(row.key, row.value);
    }
}

void Definitions::read_schema(const FileReader& file, const JsonNode& object) {
    const std::string name = file.identifier(object, "schema");
    if (const JsonNode* type = object.find("type"); type != nullptr && type->text == "json") {
        file.check_keys(object, {"schema", "description", "type", "source"});
        file.novel(object.offset, "a JSON Schema", kLevelOfValidation);
        const JsonNode* source = object.find("source");
        if (source == nullptr) {
            return file.report(object.offset,
                               "the schema '" + name + "' needs 'source', the JSON Schema");
        }
        json_schemas_.try_emplace(name, file, *source, values_, warnings_);
        return;
    }
    MadeCodec codec = read_codec(file, object);
    if (is_format(nullptr, name)) {
        file.report(object.offset, "'" + name + "' is built in: give the schema another name");
    } else if (!codec) {
        file.report(object.offset, "the schema '" + name + "': " + codec.error().message);
    }
    // One that is wrong keeps its name, so that its rules are not blamed as well.
    schemas_.emplace(name, codec ? std::move(*codec) : make_csv({}));
}

void Definitions::read_product(const FileReader& file, const JsonNode& object) {
    file.check_keys(object, {"product", "description", "decoder"});
    const std::string format = file.string(object, "decoder", "");
    const Codec* codec = find_codec(this, format);
    if (codec == nullptr) {
        file.report(
            object.offset,
            "a product needs a 'decoder': cbor, msgpack, csv, sparkplug or a schema's name");
    }
    decoder_infos_.push_back({file.identifier(object, "product"), format});
    decoders_.emplace(decoder_infos_.back().product, codec);
}

const Definitions::Table* Definitions::table(std::string_view name) const {
    const auto found = tables_.find(name);
    return found == tables_.end() ? nullptr : &found->second;
}

const Codec* Definitions::schema(std::string_view name) const {
    const auto found = schemas_.find(name);
    return found == schemas_.end() ? nullptr : found->second.get();
}

const JsonSchema* Definitions::json_schema(std::string_view name) const {
    const auto found = json_schemas_.find(name);
    return found == json_schemas_.end() ? nullptr : &found->second;
}

const Codec* Definitions::decoder_of(std::string_view product) const {
    const auto found = decoders_.find(product);
    return found == decoders_.end() ? nullptr : found->second;
}

const Codec* find_codec(const Definitions* definitions, std::string_view format) {
    if (format == "cbor") {
        return &cbor_codec();
    }
    if (format == "msgpack") {
        return &msgpack_codec();
    }
    if (format == "sparkplug") {
        return &sparkplug_codec();
    }
    if (format == "csv") {
        static const auto csv = make_csv({});
        return csv.get();
    }
    return definitions == nullptr ? nullptr : definitions->schema(format);
}

bool is_format(const Definitions* definitions, std::string_view format) {
    return format == "base64" || find_codec(definitions, format) != nullptr;
}

std::string unknown_format_text(std::string_view format) {
    return "unknown format '" + std::string(format) +
           "'; there are base64, cbor, msgpack, csv, sparkplug, and what a rule file declares "
           "with {\"schema\": …}";
}

}  // namespace causeway::rules
