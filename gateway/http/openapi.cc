#include "gateway/http/openapi.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include "core/base/check.h"
#include "core/base/concat.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::api {
namespace {

struct ShapeMember {
    std::string_view key;
    bool required = false;
    std::string_view shape;
};

std::vector<ShapeMember> shape_members(std::string_view text) {
    std::vector<ShapeMember> members;
    while (!text.empty() && text != "}") {
        std::size_t end = 0;
        for (int depth = 0;
             end < text.size() && (depth > 0 || (text[end] != ' ' && text[end] != '}')); ++end) {
            depth += (text[end] == '{' ? 1 : 0) - (text[end] == '}' ? 1 : 0);
        }
        CW_CHECK(end != 0, "a shape has one space between its members");
        const std::string_view member = text.substr(0, end);
        const std::string_view key = member.substr(0, member.find_first_of("!:"));
        const std::size_t colon = member.find(':');
        members.push_back({key, member.substr(key.size()).starts_with('!'),
                           colon == std::string_view::npos ? "text" : member.substr(colon + 1)});
        text.remove_prefix(end + (text.substr(end).starts_with(' ') ? 1 : 0));
    }
    return members;
}

Json word_schema(const std::string& word) {
    for (const auto& [ours, type] : {std::pair("text", "string"), std::pair("bool", "boolean"),
                                     std::pair("number", "number")}) {
        if (word == ours) {
            return {{"type", type}};
        }
    }
    if (word == "int") {
        return {{"type", "integer"}, {"minimum", 0}};
    }
    if (const std::size_t dots = word.find(".."); dots != std::string::npos) {
        return {{"type", "integer"},
                {"minimum", parse_json(word.substr(0, dots))},
                {"maximum", parse_json(word.substr(dots + 2))}};
    }
    if (absl::ascii_isupper(static_cast<unsigned char>(word.front()))) {
        return {{"$ref", "#/components/schemas/" + word}};
    }
    const std::vector<std::string> words = absl::StrSplit(word, '|', absl::SkipEmpty());
    return word == "any" ? Json::object() : Json{{"type", "string"}, {"enum", words}};
}

Json schema_of(std::string_view shape, bool open) {
    if (shape.ends_with('?')) {
        Json schema = schema_of(shape.substr(0, shape.size() - 1), open);
        schema["type"] = Json::array({schema["type"], "null"});
        return schema;
    }
    if (shape.starts_with('[')) {
        return {{"type", "array"}, {"items", schema_of(shape.substr(1, shape.size() - 2), open)}};
    }
    if (!shape.starts_with('{')) {
        return word_schema(std::string(shape));
    }
    Json schema{{"type", "object"}, {"additionalProperties", open || shape.ends_with("...}")}};
    for (const ShapeMember& member : shape_members(shape.substr(1))) {
        if (member.key != "...") {
            schema["properties"][std::string(member.key)] = schema_of(member.shape, open);
        }
        if (member.required) {
            schema["required"].push_back(member.key);
        }
    }
    return schema;
}

Json content_of(std::string_view shape, bool open) {
    if (is_media_type(shape)) {
        Json schema{{"type", "string"}};
        if (!shape.starts_with("text/")) {
            schema["format"] = "binary";
        }
        return {{shape, {{"schema", schema}}}};
    }
    return {{"application/json", {{"schema", schema_of(shape, open)}}}};
}

Json parameters_of(const Route& route) {
    Json all = Json::array();
    const auto add = [&all](const ShapeMember& one, const char* place) {
        all.push_back({{"name", one.key},
                       {"in", place},
                       {"required", one.required},
                       {"schema", schema_of(one.shape, false)}});
    };
    for (const std::string_view segment : route.segments) {
        if (segment.starts_with('{')) {
            add({segment.substr(1, segment.size() - 2), true, "text"}, "path");
        }
    }
    for (const ShapeMember& member : shape_members(route.query)) {
        add(route.cut_list.empty() ? member : ShapeMember{"limit", false, "1..1000000"}, "query");
        if (route.limit_is_max && member.key == "max") {
            add({"limit", false, member.shape}, "query");
        }
    }
    return all;
}

// The route's section of the descriptions, if it has one, and then the name of its page.
std::string route_description(const Routes& routes, const Route& route) {
    const std::string heading = concat("\n# ", route.method, " ", route.path, "\n");
    std::string section;
    for (std::string_view text : routes.descriptions()) {
        if (const std::size_t at = text.find(heading); at != std::string_view::npos) {
            text.remove_prefix(at + heading.size());
            text = text.substr(0, text.find("\n# "));
            section = concat(text.substr(0, text.find_last_not_of('\n') + 1), "\n\n");
        }
    }
    return concat(section, "See docs/", route.page, ".");
}

Json operation_of(const Routes& routes, const Route& route) {
    const Row& row = route.row;
    std::string id = absl::AsciiStrToLower(std::string(row.summary));
    std::erase_if(id, [](char c) { return c == ',' || c == '\''; });
    std::replace(id.begin(), id.end(), ' ', '_');
    Json done{{"description", "Done"}, {"content", content_of(row.answer, true)}};
    if (!route.cut_list.empty()) {
        done["content"]["application/json"]["schema"]["properties"]["more"] = word_schema("bool");
    }
    if (route.query.find("|jsonl") != std::string_view::npos) {  // a value of `format`
        done["content"].update(content_of("application/x-ndjson", true));
    }
    Json json{
        {"operationId", id},
        {"summary", row.summary},
        {"description", route_description(routes, route)},
        {"tags", {route.segments[route.segments.size() > 1 ? 1 : 0]}},
        {"parameters", parameters_of(route)},
        {"x-order", &route - routes.all().data()},
        {"x-right", access::name(row.right.need)},
        {"responses", {{"2XX", done}, {"default", {{"$ref", "#/components/responses/Refusal"}}}}}};
    if (row.right.area) {
        json["x-area"] = access::name(*row.right.area);
    }
    if (row.right.need == access::Need::kNothing) {
        json["security"] = Json::array();
    }
    if (!row.body.empty()) {
        json["requestBody"]["content"] = content_of(row.body, false);
    }
    return json;
}

void add_paths(const Routes& routes, const Json& servers, Json& file) {
    for (const Route& route : routes.all()) {
        if (!route.row.summary.empty()) {
            Json& path = file["paths"][std::string(route.path)];
            path[absl::AsciiStrToLower(std::string(route.method))] = operation_of(routes, route);
            if (!servers.is_null()) {
                path["servers"] = servers;
            }
        }
    }
    for (const auto& [name, shape] : routes.shapes()) {
        Json& schema = file["components"]["schemas"][std::string(name)];
        const auto sends_it = [wanted = name](const Route& route) {
            return route.row.body.find(wanted) != std::string_view::npos;
        };
        schema = schema_of(shape.text, std::ranges::none_of(routes.all(), sends_it));
        for (const auto& [key, description] : shape.descriptions) {
            schema["properties"][key]["description"] = description;
        }
    }
}

}  // namespace

std::vector<std::string_view> keys_of(std::string_view members) {
    std::vector<std::string_view> keys;
    for (const ShapeMember& member : shape_members(members)) {
        keys.push_back(member.key);
    }
    return keys;
}

std::string_view first_list_of(std::string_view shape) {
    const std::vector<ShapeMember> members = shape_members(shape.substr(1));
    const auto list = std::ranges::find_if(
        members, [](const ShapeMember& member) { return member.shape.starts_with('['); });
    CW_CHECK(list != members.end(), shape);
    return list->key;
}

bool is_media_type(std::string_view shape) { return shape.find('/') != std::string_view::npos; }

std::string schema_text(std::string_view shape) { return schema_of(shape, false).dump(); }

std::string openapi_text(const Routes& routes, const Routes* registration,
                         std::string_view version) {
    Json file = parse_json(R"({"openapi": "3.1.0", "info": {"title": "Causeway"},
        "security": [{"token": []}],
        "components": {"securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}}})");
    file["info"]["version"] = version;
    file["components"]["schemas"]["Error"] = schema_of("{error! code!}", true);
    file["components"]["responses"]["Refusal"] = {{"description", "Not done, or not known"},
                                                  {"content", content_of("Error", true)}};
    add_paths(routes, nullptr, file);
    if (registration != nullptr) {
        add_paths(*registration, parse_json(R"([{"url": "https://{bind}", "variables": {"bind":
            {"default": "localhost", "description": "The node's registration.bind"}}}])"),
                  file);
    }
    return ok(file).body;
}

}  // namespace causeway::api
