// How the hub spreads a busy prefix by itself (docs/decisions/0070-spread-prefixes.md). The control
// group's leader sees it in the reports, and has the leader of the set of kSpreadListSlot list it.
// Deterministic; core loop only.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/coordination.h"

namespace causeway::node {

class Core;

// Its body is the prefix.
inline constexpr std::string_view kSpreadMethod = "spread";

class AutoSpread {
public:
    // A prefix is due when it has been busy for `after_ms`; 0: none ever is.
    explicit AutoSpread(MonoMs after_ms) : after_ms_(after_ms) {}

    // The prefixes to list now. One that stays busy is due again after the same time. Call once a
    // round.
    std::vector<std::string> due(const control::Model& model, const Reports& reports, MonoMs now);
    void forget() { busy_since_.clear(); }

private:
    MonoMs after_ms_;
    std::map<std::string, MonoMs> busy_since_;  // bounded as the reports are
};

// Effect: if this node leads the set that keeps the list, it proposes to list the prefix.
void list_prefix(Core& core, const control::Model& model, std::string prefix);

}  // namespace causeway::node
