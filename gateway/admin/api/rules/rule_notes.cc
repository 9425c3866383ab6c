#include "gateway/admin/api/rules/rule_notes.h"

#include "gateway/admin/audit/record.h"
#include "rules/engine/set_changes.h"

namespace causeway::api {

RuleNotes rule_notes(std::span<const rules::SourceFile> before,
                     std::span<const rules::SourceFile> after) {
    const rules::SetChanges changes = rules::changes_between(before, after);
    RuleNotes notes = {{"rules_added", audit::list_of(changes.added)},
                       {"rules_changed", audit::list_of(changes.changed)},
                       {"rules_removed", audit::list_of(changes.removed)}};
    std::erase_if(notes, [](const auto& note) { return note.second.empty(); });
    return notes;
}

}  // namespace causeway::api
