// What the API may ask the program about the rules of this node.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "rules/engine/evaluation.h"
#include "rules/engine/rule_set.h"
#include "rules/runner/reach.h"

namespace causeway::api {

// What rules_dir holds, also while a version is active.
struct FolderRules {
    std::shared_ptr<const rules::RuleSet> set;  // the last valid one; null: none
    bool refused = false;                       // the files are not valid
};

// The rules this node evaluates. `active` is called on any loop, the rest on the admin loop.
struct EvaluatedRules {
    std::function<std::shared_ptr<const rules::RuleSet>()> active;  // null: none
    std::function<std::vector<rules::RuleStatistics>()> statistics;
    rules::SinkReach reach;  // what rules that come by the API may name on this node
    std::function<std::vector<rules::SourceFile>()> own_files;  // of rules_dir, named below it
    std::function<FolderRules()> folder;
    std::function<void()> reread_folder;  // Its files take effect if no version is active.
};

}  // namespace causeway::api
