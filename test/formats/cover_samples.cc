// What sets log, store and send for covers.
#include <string>
#include <vector>

#include "core/message/cover.h"
#include "core/message/peer.h"
#include "core/message/run.h"
#include "core/queue/command.h"
#include "core/state/table/peers.h"
#include "core/state/table/rows.h"
#include "test/core/message/runs.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_cover_samples(std::vector<Sample>& all) {
    all.push_back(
        command_sample("cover/order", CoverOrder{CoverOrder::Action::kReturn, GroupId(2), 300}));
    all.push_back(record_sample("cover/covered", Covered{300, GroupId(2), 3, "command"}));
    Publish publish;
    publish.topic = "t";
    publish.qos = 1;
    publish.cover = 300;
    all.push_back(command_sample("cover/publish", publish));
    static const std::string messages = run_messages({""});
    PublishRun run;
    run.topic = "t";
    run.messages = messages;
    run.cover = 300;
    all.push_back(command_sample("cover/run", run));
    mq::Send send;
    send.messages.emplace_back().body = "body";
    send.cover = 300;
    all.push_back(command_sample("cover/send", mq::Command{"q", send}));
    mq::Define define;
    define.settings.standby = true;
    all.push_back(command_sample("cover/define", mq::Command{"q", define}));

    PeerItem item;
    item.body = "covered";
    item.session = 300;
    for (const PeerItemKind kind : {PeerItemKind::kCovered, PeerItemKind::kCoverEnd}) {
        item.kind = kind;
        all.push_back(record_sample("cover/item_" + std::to_string(static_cast<int>(kind)), item));
    }

    state::Peer peer;
    peer.cover = {1, 2, 3, 4, 5, 6, 7, 8, 300};
    all.push_back(record_sample("cover/row_peer", peer));
    all.push_back(record_sample("cover/row_retained", state::RetainedRow{"body", "c", 1, 1, 300}));
    all.push_back(record_sample("cover/row_fence_leader", state::PublisherFenceAgeRow{1, 300}));
}

}  // namespace causeway::formats
