#include "test/sim/cluster/outboxes.h"

#include <algorithm>
#include <iterator>
#include <map>

namespace causeway::sim {

std::vector<state::OutboxItem> drain_outboxes(const Surroundings& around, const Faults& faults,
                                              std::string_view sink) {
    constexpr int kRoundsMax = 200;
    std::vector<state::OutboxItem> all;
    std::map<GroupId, std::uint64_t, std::greater<>> taken;
    for (const GroupId set : around.sets()) {
        taken[set] = 0;
    }
    for (int round = 0; round < kRoundsMax; ++round) {
        std::uint64_t unread = 0;
        for (auto& [set, last] : taken) {
            state::Machine& machine =
                faults.find(around.checker.members(set).voters.front())->machine(set);
            const auto items = machine.read_outbox(sink, 0, ~std::uint64_t{0});
            for (const QueueStatus& outbox : machine.statistics().outboxes) {
                unread += outbox.name == sink ? outbox.messages - items.size() : 0;
            }
            std::ranges::copy_if(items, std::back_inserter(all),
                                 [after = last](const auto& item) { return item.n > after; });
            last = items.empty() ? last : std::max(last, items.back().n);
            // Any set may wait for the owner of a spread prefix, also one that is read later.
            const bool awaited = unread != 0 || machine.spread().spread_prefix_count != 0;
            if (SimNode* leader = faults.leader(set); leader != nullptr && awaited) {
                leader->end_deliveries(set, sink, items);
            }
        }
        if (unread == 0) {
            return all;
        }
        around.world.run_until(around.world.now() + 300 * kMs);
    }
    around.world.fail("INV-liveness: a child never gives its deliveries to a sink");
    return all;
}

}  // namespace causeway::sim
