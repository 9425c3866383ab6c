// What this node says when another one puts a list of the whole cluster together: the queues of the
// sets it has a replica of, and what the rules counted here. Each node answers, also one without an
// API.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <utility>

#include <absl/functional/any_invocable.h>

#include "cluster/node/node.h"
#include "gateway/admin/api/nodes/evaluated_rules.h"

namespace causeway::api {

// The questions; kRulesPart may be followed by a blank and the id of a rule.
inline constexpr std::string_view kQueuesPart = "queues";
// As kQueuesPart, but omits counts that are 0, as most are. An older node gives them anyway.
inline constexpr std::string_view kBriefQueuesPart = "queues brief";
inline constexpr std::string_view kRulesPart = "rules";
inline constexpr std::string_view kRuleSetPart = "rule-set";
// {"rules": {ID: whether it is enabled}, "refused": …} of the node's rules_dir.
inline constexpr std::string_view kFolderPart = "rule-folder";
// As kFolderPart, but the node first reads the files again.
inline constexpr std::string_view kRereadFolderPart = "rule-folder reread";

// The counts of a queue in the answer to kQueuesPart.
inline constexpr std::array kListedCounts = {
    std::pair(std::string_view("messages"), &QueueStatus::messages),
    std::pair(std::string_view("leased"), &QueueStatus::leased),
    std::pair(std::string_view("bytes"), &QueueStatus::bytes),
    std::pair(std::string_view("sent"), &QueueStatus::sent),
    std::pair(std::string_view("acknowledged"), &QueueStatus::acknowledged),
    std::pair(std::string_view("expired"), &QueueStatus::expired),
    std::pair(std::string_view("dead_lettered"), &QueueStatus::dead_lettered),
};

// The rule set's version as 16 hexadecimal digits; empty for nullptr.
[[nodiscard]] std::string hash_text(const rules::RuleSet* set);

// Effect: `take` is called on `loop`, the admin loop, now or later, with JSON: "{}" for a question
// that this version does not know.
void answer_part(io::Loop& loop, node::Node& node, const EvaluatedRules& rules,
                 std::string_view question, absl::AnyInvocable<void(std::string)> take);

}  // namespace causeway::api
