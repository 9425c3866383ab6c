#include "rules/engine/set_changes.h"

#include <map>
#include <utility>

#include "rules/engine/json_text.h"

namespace causeway::rules {
namespace {

using ObjectsById = std::map<std::string, JsonNode>;

void add_definition(JsonNode& object, ObjectsById& all) {
    for (const auto& [key, prefix] :
         {std::pair("sink", "sink:"), std::pair("queue", "queue:"), std::pair("id", ""),
          std::pair("table", "table:"), std::pair("schema", "schema:"),
          std::pair("product", "product:")}) {
        if (const JsonNode* id = object.find(key)) {
            std::swap(all[prefix + id->text], object);
            return;
        }
    }
}

ObjectsById definitions_in(std::span<const SourceFile> files) {
    ObjectsById all;
    for (const SourceFile& file : files) {
        if (auto root = parse_json_text(plain_json(file.text))) {
            for (JsonNode& item : root->items) {
                add_definition(item, all);
            }
            add_definition(*root, all);
        }
    }
    return all;
}

}  // namespace

SetChanges changes_between(std::span<const SourceFile> before, std::span<const SourceFile> after) {
    SetChanges changes;
    ObjectsById old = definitions_in(before);
    for (const auto& [id, object] : definitions_in(after)) {
        const auto was = old.extract(id);
        if (was.empty()) {
            changes.added.push_back(id);
        } else if (!same_json(was.mapped(), object)) {
            changes.changed.push_back(id);
        }
    }
    for (const auto& [id, object] : old) {
        changes.removed.push_back(id);
    }
    return changes;
}

}  // namespace causeway::rules
