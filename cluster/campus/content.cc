#include "cluster/campus/content.h"

#include "cluster/control/campus.h"
#include "cluster/control/folder_rules.h"
#include "core/base/hash.h"

namespace causeway::campus {

std::uint64_t rules_and_documents_digest(const control::Model& model) {
    std::uint64_t digest = model.active_rules;
    for (const control::RuleVersion& rules : model.rules) {
        digest += rules.version;
        for (const control::RuleFile& file : rules.files) {
            digest = hash64(file.text, hash64(file.name, digest));
        }
    }
    for (const auto& [key, document] : model.documents) {
        if (!control::is_local_to_campus(document.kind)) {
            digest = hash64(document.name, hash64(document.kind, digest + document.revision));
        }
    }
    return digest | 1U;
}

// Rules come first, since the document of a canary names a version of them.
std::deque<control::Adopt> commands_to_copy_rules_and_documents(const control::Model& own,
                                                                const control::Model& first) {
    std::deque<control::Adopt> all;
    const auto add = [&all](const control::Command& command) {
        all.push_back({control::encode(command)});
    };
    if (first.active_rules == 0 && own.active_rules != 0 &&
        own.level >= control::kLevelOfFolderRules) {
        add(control::ActivateRules{0});
    }
    bool replaced = false;
    for (const control::RuleVersion& rules : first.rules) {
        const control::RuleVersion* held = control::find_rules(own, rules.version);
        replaced = replaced || held == nullptr || *held != rules;
        if (replaced) {
            add(control::PutRules{rules});
        }
        if (rules.version == first.active_rules && rules.version != own.active_rules) {
            add(control::ActivateRules{rules.version});
        }
    }
    for (const auto& [key, document] : own.documents) {
        if (!control::is_local_to_campus(document.kind) && !first.documents.contains(key)) {
            add(control::DeleteDocument{document.kind, document.name});
        }
    }
    for (const auto& [key, document] : first.documents) {
        const auto held = own.documents.find(key);
        if (!control::is_local_to_campus(document.kind) &&
            (held == own.documents.end() || held->second.text != document.text)) {
            add(control::PutDocument{document.kind, document.name, control::kAnyDocument,
                                     document.text});
        }
    }
    return all;
}

}  // namespace causeway::campus
