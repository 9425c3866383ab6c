#include "test/sim/cluster/mistakes.h"

#include <algorithm>

#include <absl/strings/str_cat.h>

#include "core/queue/command.h"
#include "core/queue/parking.h"

namespace causeway::sim {
namespace {

constexpr std::string_view kPickySink = "picky";
constexpr std::string_view kFlakyRule = "flaky";

// What the consumers of queues have rejected is not mended here.
bool is_parked_mistake(std::string_view queue) {
    return queue == parking_queue("rule", kFlakyRule) || queue == parking_queue("sink", kPickySink);
}

}  // namespace

std::uint64_t Mistakes::route(const Publish& publish, SetMs now, std::string& outputs) {
    const std::uint64_t version = others_.route(publish, now, outputs);
    if (cluster_ != nullptr) {
        std::string token;
        append_body({}, std::to_string(++numbers_), token);
        append_route_output({RouteKind::kSink, kTokens, {}, token, 0, 0, false, {}}, outputs);
        run_rule(token, outputs);
    }
    return version;
}

std::uint64_t Mistakes::route_again(std::string_view original, std::string_view /*body*/,
                                    SetMs /*now*/, std::string& outputs) {
    run_rule(original.substr(1), outputs);
    return 1;
}

// Some deliveries keep their original, and come back by way of the rule.
void Mistakes::run_rule(std::string_view token, std::string& outputs) {
    const std::string original = std::string(1, static_cast<char>(kOriginalMark)).append(token);
    if (!mended_ && world_.random.chance(1, 4)) {
        append_route_output({RouteKind::kParked, kFlakyRule, "why", {}, 0, 0, false, original},
                            outputs);
    } else {
        const std::string_view kept = world_.random.chance(1, 2) ? original : std::string_view();
        append_route_output({RouteKind::kSink, kPickySink, {}, token, 1, 0, false, kept}, outputs);
    }
}

void Mistakes::start(SimCluster& cluster) {
    cluster_ = &cluster;
    act();
}

void Mistakes::act() {
    for (const GroupId set : cluster_->around.sets()) {
        SimNode* leader = cluster_->faults.leader(set);
        if (leader != nullptr) {
            call_sink(*leader, set);
        }
    }
    world_.after(world_.delay(20 * kMs, 400 * kMs), [this] { act(); });
}

void Mistakes::call_sink(SimNode& leader, GroupId set) {
    std::vector<std::string> commands;
    for (const state::OutboxItem& item :
         leader.machine(set).read_outbox(kPickySink, 0, 16U << 10U)) {
        OutboxDone done{kPickySink, item.n, mended_ || world_.random.chance(3, 4), "why", {}};
        if (done.delivered) {
            delivered_.emplace(parse_body(item.request).payload);
        } else {
            done.fate = world_.random.chance(1, 8) ? OutboxDone::Fate::kOvertaken
                                                   : OutboxDone::Fate::kParked;
        }
        encode(CommandHeader{}, done, commands.emplace_back());
    }
    for (const QueueStatus& queue : leader.machine(set).statistics().queues) {
        if (is_parked_mistake(queue.name) && queue.messages != 0 &&
            (mended_ || world_.random.chance(1, 6))) {
            mq::JobOrder order;
            order.id = ++numbers_;
            mq::encode(CommandHeader{}, {queue.name, mq::StartJob{order}}, commands.emplace_back());
        }
    }
    leader.propose(set, commands);
}

std::vector<state::Statistics> Mistakes::statistics() const {
    std::vector<state::Statistics> all;
    for (const GroupId set : cluster_->around.sets()) {
        if (SimNode* leader = cluster_->faults.leader(set)) {
            all.push_back(leader->machine(set).statistics());
        }
    }
    return all;
}

std::string Mistakes::unfinished() const {
    const std::vector<state::Statistics> all = statistics();
    const auto waits = [](const QueueStatus& one) {
        return one.messages != 0 && (one.name == kPickySink || is_parked_mistake(one.name));
    };
    const bool busy = std::ranges::any_of(all, [&](const state::Statistics& set) {
        return std::ranges::any_of(set.outboxes, waits) || std::ranges::any_of(set.queues, waits) ||
               set.counters.self_made != set.counters.self_done;
    });
    return busy || all.size() != cluster_->around.sets().size()
               ? "something is still parked or owed"
               : "";
}

std::uint64_t Mistakes::parked() const {
    std::uint64_t count = 0;
    for (const state::Statistics& set : statistics()) {
        for (const QueueStatus& queue : set.queues) {
            count += is_parked_mistake(queue.name) ? queue.sent : 0;
        }
    }
    return count;
}

std::string Mistakes::judge(const std::vector<state::OutboxItem>& tokens) const {
    for (const state::OutboxItem& token : tokens) {
        if (!delivered_.contains(std::string(parse_body(token.request).payload))) {
            return "INV-parking: message " + std::string(parse_body(token.request).payload) +
                   " never reached the sink";
        }
    }
    std::uint64_t ended = 0;
    for (const state::Statistics& set : statistics()) {
        for (const QueueStatus& outbox : set.outboxes) {
            ended += outbox.name == kPickySink ? outbox.acknowledged : 0;
        }
    }
    return ended == tokens.size() ? ""
                                  : absl::StrCat("INV-parking: ", tokens.size(),
                                                 " messages have made ", ended, " deliveries");
}

}  // namespace causeway::sim
