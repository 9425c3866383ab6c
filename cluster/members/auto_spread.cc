#include "cluster/members/auto_spread.h"

#include <utility>

#include "cluster/sets/core.h"
#include "core/message/spread.h"

namespace causeway::node {

std::vector<std::string> AutoSpread::prefixes_to_spread(const control::Model& model,
                                                        const Reports& reports, MonoMs now) {
    std::vector<std::string> prefixes;
    const std::map<std::string, MonoMs> before = std::exchange(busy_since_, {});
    if (spread_after_ms_ == 0) {
        return prefixes;
    }
    for (const auto& [set, members] : model.groups) {
        const GroupReport* leader = leading(reports, set);
        if (leader == nullptr) {
            continue;
        }
        for (const PrefixLoad& load : leader->prefixes) {
            if (!load.is_busy()) {
                continue;
            }
            const auto known = before.find(load.prefix);
            MonoMs& since = busy_since_[load.prefix] = known == before.end() ? now : known->second;
            if (now - since >= spread_after_ms_) {
                since = now;
                prefixes.push_back(load.prefix);
            }
        }
    }
    return prefixes;
}

void propose_spread_prefix(Core& core, const control::Model& model, std::string prefix) {
    const GroupId set = model.slots.owner(kSpreadListSlot);
    if (!set) {
        return;
    }
    core.tell_lane(set, [set, listed = std::move(prefix)](Lane& lane) {
        if (SetReplica* held = lane.find_set(set)) {
            held->propose_own(SpreadOrder{SpreadOrder::Action::kList, listed});
        }
    });
}

}  // namespace causeway::node
