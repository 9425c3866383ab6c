// What pages, barriers and presences leave in the log and in the store.
#include <string>
#include <vector>

#include "core/message/peer.h"
#include "core/message/reread.h"
#include "core/state/table/rows.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_one_broker_samples(std::vector<Sample>& all) {
    all.push_back(command_sample("broker/next_page", NextPage{300}));
    all.push_back(
        command_sample("broker/reread", Reread{300, 2, 3, 1'000, "t", 0x0102030405060708}));
    all.push_back(command_sample("broker/barrier", Barrier{"c", {GroupId(2), GroupId(300)}}));
    Publish live;
    live.topic = "t";
    live.qos = 0;
    live.retain = live.outputs_only = live.qos0.live = true;
    all.push_back(command_sample("broker/live_publish", live));
    PeerItem item;
    item.client_id = "c";
    item.session = 300;
    item.filter = "a/#";
    item.after = "a/1";
    item.upto = "a/2";
    item.page.messages = "page";
    item.page.resumed = true;
    item.presence = Presence{1, 2, 300};
    using Kind = PeerItemKind;
    for (const Kind kind :
         {Kind::kMark, Kind::kMarkPassed, Kind::kPageAsk, Kind::kPage, Kind::kPresence}) {
        item.kind = kind;
        all.push_back(record_sample("broker/item_" + std::to_string(static_cast<int>(kind)), item));
    }
    all.push_back(record_sample("broker/presence", item.presence));
    all.push_back(record_sample("broker/group",
                                state::SharedSubscriptionTurnRow{300, 1, 2, item.presence, true}));
}

}  // namespace causeway::formats
