#include "test/sim/cluster/spread_outputs.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/message/body.h"
#include "core/queue/query.h"
#include "test/sim/history/delivery_check.h"

namespace causeway::sim {
namespace {

mq::View view_of(const state::Machine& machine, const mq::Query& query) {
    const RecordsFound found = machine.read_records({mq::record_key_of(query), false, {}, 1});
    mq::View view;
    CW_CHECK(found.records.empty() || mq::decode(found.records.front().value, view));
    return view;
}

}  // namespace

bool SpreadOutputs::interested(std::string_view topic) const {
    return (routes_ && filter_selects(kForSink, topic)) || others_.interested(topic);
}

std::uint64_t SpreadOutputs::route(const Publish& publish, SetMs now, std::string& outputs) {
    if (others_.interested(publish.topic)) {
        others_.route(publish, now, outputs);
    }
    const std::string body = make_body({}, payload_of(id_of(parse_body(publish.body).payload)));
    if (routes_ && filter_selects(kForSink, publish.topic)) {
        append_route_output({RouteKind::kSink, kSink, publish.client_id, body, 0, 0, false, {}},
                            outputs);
    }
    if (routes_ && filter_selects(kForQueue, publish.topic)) {
        append_route_output({RouteKind::kQueue, queue_, publish.client_id, body, 0, 0, false, {}},
                            outputs);
    }
    return 1;
}

void SpreadOutputs::start(SimCluster& cluster) {
    cluster_ = &cluster;
    queue_ = "line" + std::to_string(world_.random.below(100));  // A name decides its home.
    act();
}

void SpreadOutputs::act() {
    world_.after(world_.delay(20 * kMs, 200 * kMs), [this] { act(); });
    if (!routes_) {
        prepare();
        return;
    }
    for (const GroupId set : fleet_.sets()) {
        Caller& caller = callers_[set];
        SimNode* leader = cluster_->faults.leader(set);
        const bool serves =
            leader != nullptr && leader->machine(set).split().stage != SplitStage::kMirror;
        if (serves && (fleet_.finishing || world_.now() >= caller.rests_until)) {
            call_sink(*leader, set, caller);
        }
    }
}

// A child that the control group does not name yet may still lack the definition.
bool SpreadOutputs::knows_queue(GroupId set) const {
    SimNode* leader = cluster_->faults.leader(set);
    if (leader == nullptr || leader->machine(set).split().sets != fleet_.sets().size()) {
        return false;
    }
    mq::Query query;
    query.kind = mq::Query::Kind::kQueue;
    query.name = queue_;
    const mq::View view = view_of(leader->machine(set), query);
    return !view.queues.empty() && view.queues.front().settings.ordered;
}

void SpreadOutputs::prepare() {
    routes_ = std::ranges::all_of(fleet_.sets(), [this](GroupId set) { return knows_queue(set); });
    if (routes_) {
        for (const auto& [who, filter] :
             {std::pair(kSink, kForSink), std::pair(std::string_view{queue_}, kForQueue)}) {
            fleet_.history.events.push_back({.kind = EventKind::kSubscribed,
                                             .qos = 1,
                                             .persistent = true,
                                             .who = fleet_.history.names.intern(who),
                                             .topic = fleet_.history.names.intern(filter)});
        }
    } else if (const Fleet::Gateway to = fleet_.pick_gateway(); to.gateway != nullptr) {
        to.host->soon(world_.delay(100, 3 * kMs), [this, gateway = to.gateway] {
            mq::Define define;
            define.settings.ordered = true;
            define.settings.messages_max = StateLimits{}.queue.messages_max;
            gateway->calls().call({queue_, define}, [](const mq::Answer&) {});
            gateway->flush();
        });
    }
}

// Each set rests by itself, so that one has a backlog while another could go on.
void SpreadOutputs::call_sink(SimNode& leader, GroupId set, Caller& caller) {
    if (world_.random.chance(1, 4)) {
        caller.rests_until = world_.now() + world_.delay(200 * kMs, 2 * kSecond);
    }
    const std::vector<state::OutboxItem> items =
        leader.machine(set).read_outbox(kSink, 0, 64U << 10U);
    for (const state::OutboxItem& item : items) {
        if (item.n > caller.last) {
            caller.last = item.n;
            called_.push_back(id_of(parse_body(item.request).payload));
            if (world_.traced()) {
                world_.note("set " + std::to_string(set.value()) + " gives the sink " +
                            std::to_string(called_.back()));
            }
        }
    }
    if (!items.empty()) {
        leader.end_deliveries(set, kSink, items);
    }
}

std::vector<std::uint64_t> SpreadOutputs::read_queue() const {
    const GroupId home = cluster_->truth().slots.set_of(queue_);
    SimNode& node = *cluster_->faults.find(cluster_->checker.members(home).voters.front());
    mq::Query query;
    query.kind = mq::Query::Kind::kMessages;
    query.name = queue_;
    query.max = mq::kReceiveMax;
    std::map<std::uint64_t, std::uint64_t> by_number;
    for (bool more = true; more;) {
        const mq::View view = view_of(node.machine(home), query);
        for (const mq::Held& held : mq::messages_of(view.messages)) {
            by_number[held.n] = id_of(parse_body(held.message.body).payload);
        }
        more = view.more;
        query.cursor = view.cursor;
    }
    std::vector<std::uint64_t> ids;
    ids.reserve(by_number.size());
    for (const auto& [n, id] : by_number) {
        ids.push_back(id);
    }
    return ids;
}

void SpreadOutputs::note_deliveries(SpreadTotals& totals) {
    if (routes_) {
        const std::vector<std::uint64_t> queued = read_queue();
        note(kSink, called_);
        note(queue_, queued);
        totals.to_sink = called_.size();
        totals.to_queue = queued.size();
    }
}

void SpreadOutputs::note(std::string_view who, const std::vector<std::uint64_t>& ids) {
    History& history = fleet_.history;
    std::map<std::uint64_t, Event> sent;
    for (const Event& event : history.events) {
        if (event.kind == EventKind::kSent) {
            sent.emplace(event.id, event);
        }
    }
    for (const std::uint64_t id : ids) {
        // A partner calls the sink itself, so what it has taken has no place there.
        history.events.push_back({.kind = EventKind::kDelivered,
                                  .qos = sent[id].qos,
                                  .late = cluster_->checker.given_to_partner.contains(id),
                                  .who = history.names.intern(who),
                                  .topic = sent[id].topic,
                                  .id = id});
    }
}

}  // namespace causeway::sim
