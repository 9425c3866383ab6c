#include "test/sim/cluster/sleepers.h"

#include <string>

#include "core/message/peer.h"
#include "core/state/table/item.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"
#include "test/sim/cluster/crew.h"

namespace causeway::sim {

void SleeperTotals::count_rows(const MemoryKv::Table& table) {
    for (const auto& [key, value] : table) {
        const auto kind = static_cast<state::Table>(key.front());
        if (state::Item item; kind == state::Table::kItem && decode(value, item)) {
            ranges += item.range.count != 0 ? 1 : 0;
        } else if (state::AudienceRow row; kind == state::Table::kAudience && decode(value, row)) {
            settled_audiences += row.end_at_last_settling.messages != 0 ? 1 : 0;
        }
        logged_broadcasts += kind == state::Table::kAudienceLog ? 1 : 0;
        backlogs += kind == state::Table::kSharedBacklog ? 1 : 0;
    }
}

void SleeperTotals::count_batch(std::string_view items) {
    const std::string filter = Crew::shared_filter();
    PeerItem ask;
    ask.kind = PeerItemKind::kPresenceAsk;
    ask.filter = filter;
    std::string encoded;
    encode(ask, encoded);
    credits_used += items.find(encoded) != std::string_view::npos ? 1 : 0;
}

}  // namespace causeway::sim
