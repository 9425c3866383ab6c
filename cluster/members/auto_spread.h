// Spreads busy prefixes automatically (docs/decisions/0070-spread-prefixes.md). The control group's
// leader finds them in the reports, and has them added to the list in the set of kSpreadListSlot.
// Deterministic; core loop only.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/coordination.h"

namespace causeway::node {

class Core;

// The method name of the call that asks to spread a prefix. The call's body is the prefix.
inline constexpr std::string_view kSpreadMethod = "spread";

class AutoSpread {
public:
    // A prefix is due when it has been busy for `after_ms`; 0: none ever is.
    explicit AutoSpread(MonoMs after_ms) : spread_after_ms_(after_ms) {}

    // Returns the prefixes that have stayed busy. Call it with each round of the nodes' reports.
    std::vector<std::string> prefixes_to_spread(const control::Model& model, const Reports& reports,
                                                MonoMs now);
    void reset() { busy_since_.clear(); }

private:
    MonoMs spread_after_ms_;
    std::map<std::string, MonoMs> busy_since_;  // It holds only prefixes in current reports.
};

// Proposes to spread the prefix, if this node leads the set that keeps the list of such prefixes.
void propose_spread_prefix(Core& core, const control::Model& model, std::string prefix);

}  // namespace causeway::node
