#include "rules/engine/set_changes.h"

#include <map>
#include <utility>

#include "rules/engine/json_text.h"

namespace causeway::rules {
namespace {

using ObjectsById = std::map<std::string, std::string>;  // their JSON

void add_definition(std::string_view text, const JsonNode& object, ObjectsById& all) {
    for (const auto& [key, prefix] :
         {std::pair("sink", "sink:"), std::pair("queue", "queue:"), std::pair("id", ""),
          std::pair("table", "table:"), std::pair("schema", "schema:"),
          std::pair("product", "product:"), std::pair("stream", "stream:")}) {
        if (const JsonNode* id = object.find(key)) {
            all[prefix + id->text] = text.substr(object.offset, object.end - object.offset);
            return;
        }
    }
}

ObjectsById definitions_in(std::span<const SourceFile> files) {
    ObjectsById all;
    for (const SourceFile& file : files) {
        const std::string text = plain_json(file.text);
        if (const auto root = outline_json_text(text)) {
            each_json_item(text, *root, [&](const JsonNode& item) {
                add_definition(text, item, all);
                return true;
            });
            add_definition(text, *root, all);
        }
    }
    return all;
}

// One that is too large to unfold differs as soon as its text does.
bool same_definition(const std::string& a, const std::string& b) {
    if (a == b) {
        return true;
    }
    const auto first = unfold_json(a, JsonNode(), {});
    const auto second = unfold_json(b, JsonNode(), {});
    return first && second && same_json(*first, *second);
}

}  // namespace

SetChanges changes_between(std::span<const SourceFile> before, std::span<const SourceFile> after) {
    SetChanges changes;
    ObjectsById old = definitions_in(before);
    for (const auto& [id, object] : definitions_in(after)) {
        const auto was = old.extract(id);
        if (was.empty()) {
            changes.added.push_back(id);
        } else if (!same_definition(was.mapped(), object)) {
            changes.changed.push_back(id);
        }
    }
    for (const auto& [id, object] : old) {
        changes.removed.push_back(id);
    }
    return changes;
}

}  // namespace causeway::rules
