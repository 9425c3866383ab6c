// What sets log, store and send for spread prefixes and folded interests.
#include <string>
#include <vector>

#include "core/message/fold.h"
#include "core/message/peer.h"
#include "core/message/run.h"
#include "core/message/spread.h"
#include "core/state/table/session.h"
#include "core/state/table/spread_row.h"
#include "test/core/message/runs.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_spread_samples(std::vector<Sample>& all) {
    all.push_back(command_sample("spread/order", SpreadOrder{SpreadOrder::Action::kList, "a/b"}));
    Publish publish;
    publish.client_id = "c";
    publish.topic = "a/b";
    publish.at_home = true;
    all.push_back(command_sample("spread/publish", publish));
    static const std::string messages = run_messages({""});
    PublishRun run;
    run.client_id = "c";
    run.topic = "a/b";
    run.messages = messages;
    run.at_home = true;
    all.push_back(command_sample("spread/run", run));

    PeerItem item;
    item.topic = "a/b";
    item.body = "body";
    item.filter = std::string_view("\0a/b/+", 6);
    item.served.groups = true;
    for (const PeerItemKind kind : {PeerItemKind::kPublish, PeerItemKind::kInterestAdd,
                                    PeerItemKind::kInterestDrop, PeerItemKind::kSpread}) {
        item.kind = kind;
        all.push_back(record_sample("spread/item_" + std::to_string(static_cast<int>(kind)), item));
    }
    all.push_back(record_sample(
        "spread/notice",
        SpreadNotice{SpreadNotice::Kind::kClosing, 200, "a/b", {{1, 2, 300, true}}, {"sink"}}));
    all.push_back(
        record_sample("spread/view", SpreadView{{"a/b", "c"}, 1, "why", {{"a/b/+", 300}}}));

    state::SpreadRow row;
    row.prefixes = {"a/b", "c"};
    row.spread_prefix_count = 1;
    row.phase = state::SpreadPhase::kClosing;
    row.last_hinted_session_id = 300;
    row.awaited_items = {{GroupId(4), 301}};
    row.ready_prefix_count_by_set = {{GroupId(5), 2}};
    all.push_back(flat_sample("spread/row", row));

    static const std::string fold = fold_of("a/b/d7/#", "b/d7");
    item.kind = PeerItemKind::kInterestAdd;
    item.filter = fold;
    all.push_back(record_sample("fold/item", item));
    all.push_back(record_sample("fold/subscription",
                                state::Subscription{"", 300, 1, false, false, 0, 0, true}));
}

}  // namespace causeway::formats
