#include "gateway/admin/live/figures.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "cluster/node/node.h"
#include "gateway/devices/server/shard.h"

namespace causeway::live {
namespace {

double rounded(double value) { return std::round(value * 100) / 100; }

std::uint64_t messages_in(const std::vector<QueueStatus>& queues) {
    std::uint64_t messages = 0;
    for (const QueueStatus& queue : queues) {
        messages += queue.messages;
    }
    return messages;
}

// The outcomes with their total, and under `rest` what they leave of it.
Json account(const char* name, std::uint64_t total, const char* rest, Json outcomes) {
    auto left = static_cast<std::int64_t>(total);
    for (const Json& count : outcomes) {
        left -= count.get<std::int64_t>();
    }
    outcomes[name] = total;
    outcomes[rest] = left;
    return outcomes;
}

// What is pending between two sets comes out only in the sum over all nodes.
Json records_of(const streaming::Totals& t) {
    const std::uint64_t produced = t.records.appended - t.routed;
    return account("made", t.made + produced, "unaccounted",
                   {{"retained", t.records.retained},
                    {"pending", static_cast<std::int64_t>(t.waiting + t.forwarded - t.arrived)},
                    {"expired", t.records.expired},
                    {"compacted", t.records.compacted},
                    {"deleted", t.records.deleted},
                    {"moved", t.moved},
                    {"dropped", t.dropped}});
}

Json copies_of(const state::Statistics& state) {
    const state::Counters& c = state.counters;
    Json all;
    all["inboxes"] = account("made", c.inbox.made, "unaccounted",
                             {{"acknowledged", c.inbox.acknowledged},
                              {"pending", state.inbox_messages},
                              {"expired", c.inbox.expired},
                              {"evicted", c.inbox.evicted},
                              {"handed_over", c.inbox.handed_over},
                              {"moved", c.inbox.moved},
                              {"session_ended", c.inbox.session_ended}});
    all["queues"] = account("made", c.queue.made, "unaccounted",
                            {{"acknowledged", c.queue.acknowledged},
                             {"pending", messages_in(state.queues)},
                             {"expired", c.queue.expired},
                             {"evicted", c.queue.evicted},
                             {"moved", c.queue.moved},
                             {"dead_lettered", c.queue.dead_lettered}});
    all["sinks"] = account("made", c.sink_made, "unaccounted",
                           {{"delivered", c.sink_delivered},
                            {"pending", messages_in(state.outboxes)},
                            {"evicted", c.sink_evicted},
                            {"dead_lettered", c.sink_dead_lettered}});
    all["streams"] = records_of(state.streams);
    std::uint64_t on_ways = 0;
    for (const state::PeerStatus& way : state.peers) {
        on_ways += way.messages;
    }
    all["ways"] = account(
        "made", c.peer.made, "unaccounted",
        {{"acknowledged", c.peer.acknowledged}, {"pending", on_ways}, {"evicted", c.peer.evicted}});
    all["lost"]["total"] = state.losses.count();
    for (std::size_t i = 0; i < kLossCauses; ++i) {
        const auto cause = static_cast<Loss>(i);
        all["lost"][std::string(loss_name(cause))] = state.losses.count(cause);
    }
    return all;
}

// Effect: each number of `sum` grows by that of `part`. Of times, the longest counts.
void add_up(Json& sum, const Json& part) {
    for (const auto& [name, value] : sum.items()) {
        const Json& more = member(part, name);
        if (value.is_object()) {
            add_up(value, more);
        } else if (more.is_number() && name.ends_with("_ms")) {
            value = Json(std::max(value, more));
        } else if (value.is_number_float()) {
            value = rounded(value.get<double>() + real_in(part, name));
        } else if (value.is_number() && more.is_number_integer()) {
            value = value.get<std::int64_t>() + more.get<std::int64_t>();
        }
    }
}

Json health_of(const Json& cluster, const Json& alarms, const Answers& figures) {
    Json reasons = Json::array();
    for (const Json& problem : member(cluster, "problems")) {
        reasons.push_back(problem);
    }
    for (const auto& [node, part] : figures.by_node.items()) {
        if (member(part, "stalled") == true) {
            reasons.push_back(node + " is too busy to count its figures, or waits for its disk");
        } else if (member(part, "serving") == false && member(part, "stands_by") != true) {
            reasons.push_back(node + " does not reach a leader of every set");
        }
    }
    for (const Json& alarm : member(alarms, "alarms")) {
        if (!alarm.contains("silence")) {
            reasons.push_back(text_under(alarm, "cause"));
        }
    }
    const Json& sets = member(cluster, "sets");
    const bool down = std::none_of(sets.begin(), sets.end(), [](const Json& set) {
        return count_in(set, "set") != 0 && count_in(set, "leader") != 0 &&
               count_in(set, "mirror_of") == 0;
    });
    const char* status = reasons.empty() ? "ok" : "degraded";
    return {{"status", down ? "down" : status}, {"reasons", reasons}};
}

Json no_figures() { return figures_of(reading_of({}, {}, 0), {}); }

}  // namespace

Json reading_of(const node::NodeStatus& node, const net::ShardStatus& gateway,
                std::uint64_t uptime_ms) {
    const auto& s = gateway.sessions;
    const std::uint64_t received =
        s.publishes_received[0] + s.publishes_received[1] + s.publishes_received[2];
    Json reading{{"uptime_ms", uptime_ms},
                 {"serving", node.serving && gateway.unavailable == 0},
                 {"stands_by", node.stands_by},
                 {"sync_us", node.log.sync_us},
                 {"balance", copies_of(node.state)}};
    reading["fsync"] = {{"mean_ms", nullptr}, {"waiting_ms", node.log.oldest_pending_ms}};
    // Only what the node counts itself: the counts of a set move with its leader.
    reading["counts"] = {
        {"received", received},
        {"delivered", s.deliveries_sent[0] + s.deliveries_sent[1] + s.deliveries_sent[2]},
        {"refused", s.publishes_refused},
        {"dropped", s.deliveries_dropped_full + s.deliveries_dropped_too_large +
                        s.deliveries_expired + node.unlogged_dropped},
        {"connects", s.connects_ok},
        {"bytes_in", gateway.bytes_in},
        {"fsyncs", node.log.syncs}};
    reading["totals"] = {{"connections", gateway.online},
                         {"sessions", node.state.sessions},
                         {"subscriptions", node.state.subscriptions},
                         {"retained", node.state.retained_messages},
                         {"inbox_messages", node.state.inbox_messages},
                         {"queue_messages", messages_in(node.state.queues)},
                         {"outbox_messages", messages_in(node.state.outboxes)}};
    reading["balance"]["publishes"] = account("received", received, "under_way",
                                              {{"accepted", s.publishes_ok},
                                               {"refused", s.publishes_refused},
                                               {"repeated", s.publishes_repeated},
                                               {"qos0_passed", s.unlogged_passed},
                                               {"unanswered_at_close", s.publishes_unanswered}});
    return reading;
}

Json figures_of(Json reading, const Json& earlier) {
    const auto growth = [](const Json& now, const Json& before, const std::string& name) {
        return std::max(0.0, real_in(now, name) - real_in(before, name));
    };
    const double seconds = std::max(1.0, growth(reading, earlier, "uptime_ms") / 1000);
    const Json counts = member(reading, "counts");
    for (const auto& count : counts.items()) {
        reading["rates"][count.key()] =
            rounded(growth(counts, member(earlier, "counts"), count.key()) / seconds);
    }
    if (const double fsyncs = growth(counts, member(earlier, "counts"), "fsyncs"); fsyncs > 0) {
        reading["fsync"]["mean_ms"] = rounded(growth(reading, earlier, "sync_us") / fsyncs / 1000);
    }
    reading.erase("counts");
    return reading;
}

Json sample_of(const Json& figures, std::uint64_t time_ms) {
    Json sample{{"time_ms", time_ms},
                {"connections", count_in(member(figures, "totals"), "connections")},
                {"fsync_ms", member(member(figures, "fsync"), "mean_ms")}};
    for (const char* name : {"received", "delivered", "refused", "dropped"}) {
        sample[name] = real_in(member(figures, "rates"), name);
    }
    return sample;
}

Json overview_of(const Json& cluster, const Json& alarms, const Answers& figures) {
    Json all{{"health", health_of(cluster, alarms, figures)},
             {"alarms", member(alarms, "alarms").size()},
             {"missing_nodes", figures.missing}};
    Json sum = no_figures();
    for (const auto& [node, part] : figures.by_node.items()) {
        add_up(sum, part);
        if (!part.contains("rates")) {
            all["missing_nodes"].push_back(node);
        }
    }
    for (const char* name : {"rates", "fsync", "totals", "balance"}) {
        all[name] = std::move(sum[name]);
    }
    for (const char* name : {"cluster", "level", "nodes", "sets"}) {
        all[name] = member(cluster, name);
    }
    for (Json& node : all["nodes"]) {
        if (const Json& part = member(figures.by_node, text_under(node, "name"));
            part.contains("rates")) {
            node.update({{"url", member(part, "url")},
                         {"uptime_s", count_in(part, "uptime_ms") / 1000},
                         {"connections", count_in(member(part, "totals"), "connections")},
                         {"rates", member(part, "rates")},
                         {"fsync", member(part, "fsync")}});
        }
    }
    return all;
}

Json charts_of(const Answers& samples, std::uint64_t now_ms) {
    const Json blank = sample_of({}, 0);
    std::map<std::uint64_t, std::vector<const Json*>> points;
    for (const Json& part : samples.by_node) {
        // In whole samples, so that the time which an answer takes moves nothing.
        const double behind =
            std::round((static_cast<double>(now_ms) - real_in(part, "time_ms")) / kSampleEveryMs);
        for (const Json& sample : member(part, "samples")) {
            const double at = std::round(real_in(sample, "time_ms") / kSampleEveryMs) + behind;
            points[static_cast<std::uint64_t>(std::max(0.0, at)) * kSampleEveryMs].push_back(
                &sample);
        }
    }
    if (points.size() > 1 &&
        points.rbegin()->second.size() < std::next(points.rbegin())->second.size()) {
        points.erase(std::prev(points.end()));  // not all have taken it yet
    }
    Json charts{{"every_ms", kSampleEveryMs}, {"missing_nodes", samples.missing}};
    for (const auto& column : blank.items()) {
        charts[column.key()] = Json::array();
    }
    for (const auto& [time_ms, parts] : points) {
        if (time_ms + kSamplesMax * kSampleEveryMs < now_ms) {
            continue;
        }
        Json sum = blank;
        for (const Json* part : parts) {
            add_up(sum, *part);
        }
        sum["time_ms"] = time_ms;
        for (const auto& [name, value] : sum.items()) {
            charts[name].push_back(value);
        }
    }
    return charts;
}

}  // namespace causeway::live
