// What sets log and store so that nothing is evicted.
#include <string>
#include <vector>

#include "core/state/table/peers.h"
#include "core/state/table/rows.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_backpressure_samples(std::vector<Sample>& all) {
    Open open;
    open.opener = {.device = "p/d", .refuse_when_full = true};
    all.push_back(command_sample("backpressure/open", open));
    PeerItem item;
    item.body = "shortage";
    item.filter = "#";
    item.qos0_only = true;
    for (const PeerItemKind kind : {PeerItemKind::kInterestAdd, PeerItemKind::kShortage}) {
        item.kind = kind;
        all.push_back(
            record_sample("backpressure/item_" + std::to_string(static_cast<int>(kind)), item));
    }
    state::Peer peer;
    peer.indexed_from = 300;
    all.push_back(record_sample("backpressure/row_peer", peer));
    const state::Shortage shortage{true,
                                   false,
                                   true,
                                   false,
                                   {{"rule", 300, RouteKind::kSink, "sink"}},
                                   {{1, "filters", "readable"}},
                                   {}};
    all.push_back(flat_sample("backpressure/row_shortages",
                              state::ShortageRow{shortage, 2, {{GroupId(3), shortage}}}));
}

}  // namespace causeway::formats
