#include "rules/engine/fingerprint.h"

#include "core/base/encoding.h"
#include "core/base/hash.h"
#include "rules/engine/rule.h"

namespace causeway::rules {
namespace {

void write_for_fingerprint(const std::vector<Action>& actions, ByteWriter& out) {
    out.varint(actions.size());
    for (const Action& action : actions) {
        out.string(name(action.kind));
        for (const std::string* text : {&action.target, &action.key.source, &action.body.source,
                                        &action.path.source, &action.method}) {
            out.string(*text);
        }
        for (const auto& [property, value] : action.properties) {
            out.string(property);
            out.string(value.source);
        }
        for (const Template& tag : action.tags) {
            out.string(tag.source);
        }
        out.string(action.qos.text ? action.qos.text->source : std::to_string(action.qos.fixed));
        out.varint(action.delay_s);
        out.varint(action.retain ? 1 : 0);
        out.varint(action.missing == Missing::kError ? 1 : 0);
    }
}

}  // namespace

std::optional<FoundRule> find_enabled(const RuleSet* set, std::string_view id) {
    for (std::uint32_t index = 0; set != nullptr && index < set->rules().size(); ++index) {
        if (const Rule& rule = set->impl().rules[index]; rule.enabled && rule.id == id) {
            std::string bytes;
            ByteWriter out(bytes);
            out.string(rule.written_sql);
            write_for_fingerprint(rule.actions, out);
            write_for_fingerprint(rule.error_actions, out);
            return FoundRule{index, hash64(bytes)};
        }
    }
    return std::nullopt;
}

}  // namespace causeway::rules
