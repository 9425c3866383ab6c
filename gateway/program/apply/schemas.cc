// The JSON Schemas of a folder's files. Those of the API's objects are cut from the hub's OpenAPI
// file. That of rule files has its sinks for destinations from rules/kinds. The reader of rule
// files has no table of the other keys, so test/e2e/apply_test.py compares them with it.
#include <utility>

#include <absl/strings/str_replace.h>

#include "core/base/concat.h"
#include "gateway/http/openapi.h"
#include "gateway/program/apply/export.h"
#include "gateway/program/apply/settings.h"
#include "rules/kinds/kinds.h"

namespace causeway::apply {
namespace {

constexpr std::string_view kEverySink = "sink! description dead_letter ";
constexpr std::string_view kInFlight = "max_in_flight:1..10000 ordered_by:none|key ";
constexpr std::string_view kRetry =
    "keep_original:bool retry:{initial_ms:int max_ms:int max_attempts:int max_age_s:int";
constexpr std::string_view kConnection =
    "timeout_ms:1..600000 tls:{ca_file cert_file key_file verify:bool} "
    "batch:{max_items:int wait_ms:int max_bytes:int} breaker:{failures:int open_ms:int "
    "open_max_ms:int}";

Json schema_by(std::string_view shape) { return Json::parse(api::schema_text(shape)); }

std::string shape_of_key(const rules::SettingKey& key) {
    switch (key.type) {
        case rules::SettingType::kSecret:
            return "{env file}";
        case rules::SettingType::kNumber:
            return concat(key.low, "..", key.high);
        case rules::SettingType::kFlag:
            return "bool";
        case rules::SettingType::kChoice:
            return absl::StrReplaceAll(std::string(key.choices), {{" ", "|"}});
        case rules::SettingType::kTexts:
            return "[text]";
        case rules::SettingType::kTopicMaps:
            return "[{filter! local_prefix remote_prefix qos_max:0..2}]";
        default:
            return "text";
    }
}

Json destination_schema(const rules::SinkKind& kind) {
    std::string shape = concat("{", kEverySink, "type!:", kind.name, " connections:1..64 ");
    for (const rules::SettingKey& key : kind.settings) {
        append_all(shape, key.name, key.required ? "!:" : ":", shape_of_key(key), " ");
    }
    Json schema = schema_by(concat(shape, kRetry, "} ", kConnection, "}"));
    for (const rules::SettingKey& key : kind.settings) {
        schema["properties"][std::string(key.name)]["description"] = key.help;
    }
    return schema;
}

Json rule_file_objects(Json stream) {
    stream["properties"]["stream"] = stream["properties"]["description"] = schema_by("text");
    stream["required"] = {"stream"};
    Json all = Json::array({std::move(stream)});
    for (const std::string& shape :
         Lines{concat("{id! sql! sql_version:1..2 description enabled:bool actions:[{...}] ",
                      "error_actions:[{...}] state:{max_keys:int max_bytes:int expire_s:int} ",
                      "tests:[{...}]}"),
               concat("{", kEverySink, kInFlight, kRetry,
                      " statuses:[400..499] retry_after_max_ms:int} ", kConnection,
                      " type:http url!:any method:POST|PUT|PATCH|GET|DELETE headers:{...} "
                      "gzip:bool signature:{key!:any header algorithm:sha1|sha256|sha512}}"),
               concat("{", kEverySink, kInFlight, kRetry,
                      "} type!:file path! rotate_bytes:int keep:1..1000}"),
               concat("{", kEverySink, kInFlight, "type!:console}"),
               concat("{queue! description visibility_timeout_s:int? retention_s:int? ",
                      "max_messages:int? max_bytes:int? dead_letter:text? max_receive_count:int?}"),
               "{table! description rows!:{...}}",
               "{schema! description type!:json|protobuf|avro|struct|csv ...}",
               "{product! description decoder!}"}) {
        all.push_back(schema_by(shape));
    }
    for (const rules::SinkKind& kind : rules::sink_kinds()) {
        all.push_back(destination_schema(kind));
    }
    return {{"anyOf", all}};
}

// Effect: a placeholder may stand for each member and each item.
void allow_placeholders(Json& schema) {
    const auto allow = [](Json& inner) {
        allow_placeholders(inner);
        if (inner.contains("type") && (inner["type"] != "string" || inner.contains("enum"))) {
            const Json description = member(inner, "description");
            inner = {{"anyOf", {inner, {{"$ref", "#/definitions/placeholder"}}}}};
            if (!description.is_null()) {
                inner["description"] = description;
            }
        }
    };
    if (schema.contains("anyOf")) {
        std::ranges::for_each(schema["anyOf"], allow_placeholders);
    }
    if (schema.contains("properties")) {
        std::ranges::for_each(schema["properties"], allow);
    }
    if (schema.contains("items")) {
        allow(schema["items"]);
    }
}

rules::SourceFile schema_file(std::string_view word, Json object) {
    allow_placeholders(object);
    const Json one{{"$ref", "#/definitions/object"}};
    const Json file{
        {"$schema", "http://json-schema.org/draft-07/schema#"},
        {"allowComments", true},
        {"allowTrailingCommas", true},
        {"anyOf", {one, {{"type", "array"}, {"items", one}}}},
        {"definitions",
         {{"object", std::move(object)},
          {"placeholder", {{"type", "string"}, {"pattern", R"(%\{[A-Za-z0-9_.-]+\})"}}}}}};
    return {concat(".schemas/", word, ".json"), file.dump(2) + "\n"};
}

Json closed_object(Json properties) {
    return {
        {"type", "object"}, {"additionalProperties", false}, {"properties", std::move(properties)}};
}

}  // namespace

Files schemas_of(const Json& openapi) {
    const auto properties_of = [&openapi](const char* name) {
        return openapi.at("components").at("schemas").at(name).at("properties");
    };
    const auto settings_of = [&](Kind kind, const char* name) {
        return members_like(defaults_of(kind), properties_of(name));
    };
    Json subscription = schema_by("{name! queue tags:[text] binding_keys:[text]}");
    subscription["properties"].update(properties_of("Queue").at("push").at("properties"));
    Json topic = settings_of(Kind::kTopic, "Queue");
    topic["subscriptions"] = {{"type", "array"}, {"items", subscription}};

    Files files;
    for (auto [kind, properties] : {std::pair(Kind::kProduct, properties_of("Product")),
                                    std::pair(Kind::kQuota, properties_of("Quota")),
                                    std::pair(Kind::kQueue, settings_of(Kind::kQueue, "Queue")),
                                    std::pair(Kind::kStream, settings_of(Kind::kStream, "Stream")),
                                    std::pair(Kind::kTopic, topic)}) {
        for (const char* shown : {"revision", "warning", "problem"}) {
            properties.erase(shown);
        }
        properties["$schema"] = properties[names_of(kind).name_key] = schema_by("text");
        Json object = closed_object(std::move(properties));
        object["required"] = {names_of(kind).name_key};
        files.push_back(schema_file(names_of(kind).word, std::move(object)));
    }
    files.push_back(schema_file(
        "rules", rule_file_objects(closed_object(settings_of(Kind::kStream, "Stream")))));
    files.push_back({".vscode/settings.json", R"({
  "json.schemas": [{"fileMatch": ["rules/**/*.json"], "url": "./.schemas/rules.json"}]
}
)"});
    return files;
}

}  // namespace causeway::apply
