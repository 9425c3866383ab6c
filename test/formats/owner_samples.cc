// What sets log, store and send about owners and quotas.
#include <string>
#include <vector>

#include "core/keyed/model.h"
#include "core/message/peer.h"
#include "core/message/run.h"
#include "core/message/usage.h"
#include "core/queue/fields.h"
#include "core/state/partition/fields.h"
#include "core/state/partition/group_fields.h"
#include "core/state/queue/fields.h"
#include "core/state/table/context.h"
#include "core/state/table/interests.h"
#include "core/state/table/ledger_fields.h"
#include "core/state/table/peer_channel_reserves.h"
#include "core/streaming/fields.h"
#include "test/core/message/runs.h"
#include "test/formats/samples.h"

namespace causeway::formats {
namespace {

void add_samples_of_apps(std::vector<Sample>& all) {
    mq::Settings queue;
    queue.holder = "@token:a";
    all.push_back(flat_sample("owners/queue_settings", queue));
    queue.chosen.allow_qos0 = true;
    all.push_back(flat_sample("owners/queue_settings.qos0", queue));
    mq::Send send;
    send.holder = "@token:a";
    all.push_back(flat_sample("owners/send", send));
    all.push_back(flat_sample("owners/tally", state::DedupScopeBytes{"@token:a/q", 300}));
    all.push_back(flat_sample("owners/prepare", mq::Prepare{"t", {}, "@token:a"}));
    all.push_back(flat_sample("owners/decide", mq::Decide{"t", false, "@token:a"}));
    mq::DefineTopic topic;
    topic.holder = "@token:a";
    all.push_back(flat_sample("owners/define_topic", topic));
    all.push_back(flat_sample("owners/topic_row", state::TopicRow{{}, {}, "@token:a"}));
    streaming::Settings stream;
    stream.holder = "@token:a";
    all.push_back(flat_sample("owners/stream_settings", stream));
    all.push_back(
        flat_sample("owners/group_command",
                    streaming::group::Command{"g", streaming::group::Commit{}, "@token:a"}));
    state::ConsumerGroupRow group;
    group.tenant = "@token:a";
    all.push_back(flat_sample("owners/group_row", group));
    all.push_back(flat_sample("owners/producer", state::ProducerRow{1, 300, {{2, 3, 4}}, 5, 6}));
    keyed::Observation birth;
    birth.device_key = "red/d1";
    all.push_back(record_sample("owners/birth", birth));
}

}  // namespace

void add_owner_samples(std::vector<Sample>& all) {
    const std::vector<Allowance> allowances{{Budget::kRetainedMessages, 300, 2},
                                            {Budget::kSessions, 5, kNoLimit}};
    all.push_back(command_sample("owners/quota", SetQuota{"red", allowances}));
    all.push_back(command_sample("ages/queue_declare",
                                 QueueDeclare{.queue = "q",
                                              .retention_s = 60,
                                              .left_out = {.bytes_max = true, .dead_letter = true},
                                              .unconfirmed = true}));
    Publish publish;
    publish.topic = "a/b";
    publish.holder = "red/d1";
    all.push_back(command_sample("owners/publish", publish));
    static const std::string messages = run_messages({""});
    PublishRun run;
    run.topic = "a/b";
    run.messages = messages;
    run.tenant_and_member = "red/d1";
    all.push_back(command_sample("owners/run", run));
    PeerItem item;
    item.kind = PeerItemKind::kPublish;
    item.topic = "a/b";
    item.holder = "red/d1";
    all.push_back(record_sample("owners/item", item));
    item.kind = PeerItemKind::kPage;
    item.filter = "a/#";
    item.page.start = 300;
    all.push_back(record_sample("owners/page", item));
    all.push_back(record_sample(
        "owners/view",
        UsageView{{{1, 300}}, {{"red", {{Budget::kSessions, 4, "d1", 3, 1}}, allowances}}, true}));

    all.push_back(
        record_sample("owners/retained", state::RetainedRow{"", "c", 0, 1, 300, "red/d1", 301}));
    all.push_back(
        record_sample("owners/record_totals", state::DeviceRecordTotalsRow{5, 2, 300, 4}));
    all.push_back(flat_sample("owners/retainer", state::RetainedOrBirthUsageRow{2, 300}));
    all.push_back(flat_sample("owners/account",
                              state::OwnerAccountRow{{{3, {0, 1, 2}, "d1", 2}}, allowances}));
    all.push_back(flat_sample("owners/reserve", state::ReserveLoansRow{300, {{7, 200}}}));
    all.push_back(
        record_sample("owners/waiting", state::WaitingSubscribe{0, 1, 2, 3, 4, 300, "a", {}, 7}));
    all.push_back(record_sample("owners/waiting_holder",
                                state::WaitingSubscribe{0, 1, 2, 3, 4, 300, "a", {}, 7, "red/d1"}));
    state::Shortage shortage;
    shortage.exhausted_owner_shares = {{Budget::kStreamBytes, "@token:a/s"}};
    all.push_back(flat_sample("owners/shortage", shortage));
    state::Meta meta;
    meta.limits.level = 21;
    meta.first_owned_epoch = 300;
    all.push_back(record_sample("owners/meta", meta));
    add_samples_of_apps(all);
}

}  // namespace causeway::formats
