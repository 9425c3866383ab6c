#include "gateway/admin/api/metrics.h"

#include <limits>
#include <string_view>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "gateway/access/auth/authenticate.h"

namespace causeway::api {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

struct Sample {
    std::string_view label;  // value of the family's label; empty: none
    std::uint64_t value = 0;
};

double seconds_of_us(std::uint64_t us) { return static_cast<double>(us) / 1e6; }

ClientMetric series_of(const LatencyCounts& latency, std::vector<ClientMetric::Label> labels = {}) {
    ClientMetric metric;
    metric.label = std::move(labels);
    ClientMetric::Histogram& histogram = metric.histogram;
    for (std::size_t i = 0; i < latency.counts.size(); ++i) {
        histogram.sample_count += latency.counts[i];
        histogram.bucket.push_back(
            {histogram.sample_count, i < LatencyCounts::kBoundsUs.size()
                                         ? seconds_of_us(LatencyCounts::kBoundsUs[i])
                                         : std::numeric_limits<double>::infinity()});
    }
    histogram.sample_sum = seconds_of_us(latency.sum_us);
    return metric;
}

class Families {
public:
    void add(MetricType type, const char* name, const char* help, const char* label,
             const std::vector<Sample>& samples) {
        MetricFamily family;
        family.name = name;
        family.help = help;
        family.type = type;
        for (const Sample& sample : samples) {
            ClientMetric metric;
            if (!sample.label.empty()) {
                metric.label.push_back({label, std::string(sample.label)});
            }
            const auto value = static_cast<double>(sample.value);
            (type == MetricType::Counter ? metric.counter.value : metric.gauge.value) = value;
            family.metric.push_back(std::move(metric));
        }
        families_.push_back(std::move(family));
    }
    void counter(const char* name, const char* help, std::uint64_t value) {
        add(MetricType::Counter, name, help, "", {{"", value}});
    }
    void gauge(const char* name, const char* help, std::uint64_t value) {
        add(MetricType::Gauge, name, help, "", {{"", value}});
    }
    // One sample that need not be a whole number.
    void real(MetricType type, const char* name, const char* help, double value,
              std::vector<ClientMetric::Label> labels = {}) {
        ClientMetric metric;
        metric.label = std::move(labels);
        (type == MetricType::Counter ? metric.counter.value : metric.gauge.value) = value;
        families_.push_back({name, help, type, {std::move(metric)}});
    }
    void gauges(const char* name, const char* help, std::vector<ClientMetric> series) {
        families_.push_back({name, help, MetricType::Gauge, std::move(series)});
    }
    void histogram(const char* name, const char* help, std::vector<ClientMetric> series) {
        families_.push_back({name, help, MetricType::Histogram, std::move(series)});
    }
    [[nodiscard]] std::string text() const {
        return prometheus::TextSerializer().Serialize(families_);
    }

private:
    std::vector<MetricFamily> families_;
};

void add_shadows(const shadow::Totals& t, Families& out) {
    std::vector<Sample> ended;
    for (auto state = static_cast<std::size_t>(shadow::State::kSucceeded);
         state < shadow::kStateNames.size(); ++state) {
        ended.push_back({shadow::kStateNames.at(state), t.commands.all.at(state)});
    }
    out.gauge("causeway_shadows", "Shadows of devices", t.shadows);
    out.gauge("causeway_shadows_bytes", "Bytes of shadows, commands and jobs", t.bytes);
    out.counter("causeway_shadows_changes_total", "Updates and deletions of shadows", t.changes);
    out.counter("causeway_shadows_rejected_total",
                "Requests for shadows, commands and jobs that got an error", t.rejected);
    out.gauge("causeway_commands_open", "Commands to devices that have no outcome yet",
              t.commands[shadow::State::kPending]);
    out.add(MetricType::Counter, "causeway_commands_ended_total", "Commands to devices by outcome",
            "outcome", ended);
}

void add_streams(const streaming::Totals& t, Families& out) {
    out.add(MetricType::Counter, "causeway_streams_records_total",
            "Records of all streams by what became of them", "outcome",
            {{"appended", t.records.appended},
             {"expired", t.records.expired},
             {"compacted", t.records.compacted},
             {"deleted", t.records.deleted},
             {"moved", t.moved}});
    out.add(MetricType::Counter, "causeway_streams_routed_total",
            "Records of rules and captures on their way into streams", "outcome",
            {{"made", t.made},
             {"arrived", t.arrived},
             {"appended", t.routed},
             {"forwarded", t.forwarded},
             {"dropped", t.dropped}});
    out.gauge("causeway_streams_retained_records", "Records in all streams", t.records.retained);
    out.gauge("causeway_streams_retained_bytes", "Bytes in all streams", t.records.bytes);
    out.gauge("causeway_streams_waiting_records", "Records whose stream is being made", t.waiting);
}

void add_auth(const net::ShardStatus& gateway, Families& out) {
    std::vector<Sample> denied;
    for (std::size_t i = 1; i < auth::kDenials; ++i) {  // 0: none
        denied.push_back({auth::name(static_cast<auth::Denial>(i)), gateway.auth.denied[i]});
    }
    out.add(MetricType::Counter, "causeway_auth_denied_total", "CONNECTs refused, by why", "reason",
            denied);
    std::vector<Sample> granted;
    for (std::size_t i = 0; i < auth::kSchemes; ++i) {
        granted.push_back({auth::name(static_cast<auth::Scheme>(i)), gateway.auth.granted[i]});
    }
    out.add(MetricType::Counter, "causeway_auth_granted_total",
            "CONNECTs of devices that have proven who they are", "scheme", granted);
    out.counter("causeway_auth_rechecked_total",
                "Connections looked at again after a change of devices, products or bans",
                gateway.auth.rechecked);
    out.counter("causeway_auth_closed_total", "Of them: not let in any more", gateway.auth.closed);
    out.counter("causeway_password_hashes_total", "Slow hashes that logins have cost",
                gateway.auth.password_hashes);
    out.counter("causeway_passwords_recognized_total",
                "Passwords that were recognized at once, in place of a slow hash",
                gateway.auth.passwords_recognized);
    const session::Counters& s = gateway.sessions;
    out.counter("causeway_auth_expired_total", "Connections that ended with their credentials",
                s.denied.credentials_expired);
    out.counter("causeway_publishes_denied_total", "Publishes where the client may not",
                s.denied.publishes);
    out.counter("causeway_filters_denied_total", "Filters the client may not subscribe to",
                s.denied.filters);
    out.counter("causeway_deliveries_denied_total",
                "Messages of a subscription whose permission is gone", s.denied.deliveries);
}

void add_pacing(const net::ShardStatus& gateway, Families& out) {
    const Pacing& pacing = gateway.pacing;
    out.add(
        MetricType::Gauge, "causeway_commands_held", "Commands that gateway loops hold back",
        "kind",
        {{"connect", pacing.opens}, {"subscribe", pacing.subscribes}, {"close", pacing.closes}});
    out.gauge("causeway_pacing_window", "How many such commands may be under way", pacing.window);
    out.counter("causeway_pacing_slowdowns_total", "Times that slow answers halved a window",
                pacing.slowdowns);
    out.counter("causeway_lobby_left_total", "Sockets whose clients gave up before they were read",
                gateway.left_lobby);
}

void add_gateway(const net::ShardStatus& gateway, Families& out) {
    const session::Counters& s = gateway.sessions;
    out.gauge("causeway_connections", "Open client connections", gateway.connections);
    out.gauge("causeway_connections_online", "Connections past CONNACK", gateway.online);
    out.counter("causeway_connections_accepted_total", "Accepted sockets", gateway.accepted);
    out.add(MetricType::Counter, "causeway_connections_refused_total", "Connections not let in",
            "reason",
            {{"limit", gateway.refused_full},
             {"address_rate", gateway.refused_address},
             {"client_rate", gateway.refused_client},
             {"busy", gateway.refused_busy},
             {"tls", gateway.tls_failed},
             {"proxy_header", gateway.proxy_failed},
             {"websocket", gateway.websocket_refused},
             {"connect", s.connects_refused}});
    out.add(MetricType::Gauge, "causeway_connections_waiting", "Connections on their way in",
            "stage",
            {{"lobby", gateway.lobby},
             {"half_open", gateway.half_open},
             {"tls_queue", gateway.handshake_queue},
             {"tls_handshake", gateway.handshakes_under_way},
             {"connect_queue", gateway.connect_queue},
             {"connect_in_core", gateway.connects_in_flight}});
    add_pacing(gateway, out);
    out.counter("causeway_standby_sent_twice_total",
                "Messages that went to a set without an answer, and then to its partner",
                gateway.sent_twice);
    out.counter("causeway_last_seen_dropped_total",
                "Reports of when a device was last seen that were dropped because too many waited",
                gateway.seen_dropped);
    out.counter("causeway_accept_pauses_total", "Times that newcomers had to wait outside",
                gateway.accept_pauses);
    out.counter("causeway_tls_handshakes_total", "TLS handshakes begun", gateway.handshakes);
    out.counter("causeway_tls_resumed_total", "TLS handshakes that went on from a session before",
                gateway.tls_resumed);
    out.counter("causeway_tls_psk_total", "TLS handshakes that asked for a pre-shared key",
                gateway.tls_psk);
    out.counter("causeway_tls_handed_over_total",
                "TLS connections that left OpenSSL for the hub's own record layer",
                gateway.tls_handed_over);
    out.counter("causeway_tls_dismissed_total",
                "Connections closed because their certificate or key is not good any more",
                gateway.tls_dismissed);
    out.counter("causeway_connects_queued_total", "CONNECTs that had to wait for others",
                gateway.connects_queued);
    out.counter("causeway_connects_total", "Successful CONNECTs", s.connects_ok);
    out.counter("causeway_received_bytes_total", "Bytes from clients, after TLS", gateway.bytes_in);
    out.counter("causeway_reading_paused_total", "Times a socket waited for the core",
                gateway.paused);
    out.counter("causeway_reading_paused_unread_total",
                "Times a socket was not read because its client left its answers unread",
                gateway.paused_unread);
    out.add(MetricType::Counter, "causeway_publishes_received_total", "PUBLISH packets received",
            "qos",
            {{"0", s.publishes_received[0]},
             {"1", s.publishes_received[1]},
             {"2", s.publishes_received[2]}});
    out.add(MetricType::Counter, "causeway_publishes_total", "What became of received publishes",
            "outcome",
            {{"ok", s.publishes_ok},
             {"refused", s.publishes_refused},
             {"unanswered_at_close", s.publishes_unanswered},
             {"repeated", s.publishes_repeated},
             {"qos0_passed", s.unlogged_passed}});
    out.add(
        MetricType::Counter, "causeway_deliveries_total", "PUBLISH packets sent", "qos",
        {{"0", s.deliveries_sent[0]}, {"1", s.deliveries_sent[1]}, {"2", s.deliveries_sent[2]}});
    out.add(MetricType::Counter, "causeway_deliveries_dropped_total", "Deliveries not sent",
            "reason",
            {{"slow_client", s.deliveries_dropped_full},
             {"too_large", s.deliveries_dropped_too_large},
             {"expired", s.deliveries_expired}});
    out.add(MetricType::Counter, "causeway_connections_closed_total",
            "Connections closed by the hub", "reason",
            {{"malformed", s.malformed},
             {"protocol_error", s.protocol_errors},
             {"keep_alive", s.keep_alive_timeouts},
             {"packet_timeout", s.packet_timeouts},
             {"taken_over", s.takeovers},
             {"slow_client", s.slow_closed}});
    out.add(MetricType::Counter, "causeway_limits_reached_total", "What a client met a limit of",
            "limit",
            {{"packet_bytes", s.limits.packet_bytes},
             {"topic", s.limits.topic},
             {"receive_maximum", s.limits.receive_maximum},
             {"subscriptions", s.limits.subscriptions},
             {"sessions", s.limits.sessions},
             {"publish_rate", s.limits.publish_rate}});
}

void add_between_sets(const state::Statistics& state, Families& out) {
    std::uint64_t waiting = 0;
    for (const state::PeerStatus& peer : state.peers) {
        waiting += peer.messages;
    }
    out.gauge("causeway_between_sets_items", "Items that wait for other sets", waiting);
    const state::Counters& c = state.counters;
    out.add(MetricType::Counter, "causeway_between_sets_sent_total",
            "Items for other sets by what became of them", "outcome",
            {{"made", c.peer.made},
             {"acknowledged", c.peer.acknowledged},
             {"evicted", c.peer.evicted}});
    out.add(MetricType::Counter, "causeway_between_sets_received_total",
            "Items from other sets by what became of them", "outcome",
            {{"done", c.peer.done}, {"expired", c.peer.expired}, {"invalid", c.peer.invalid}});
}

void add_losses(const Losses& losses, Families& out) {
    std::vector<Sample> samples;
    for (std::size_t i = 0; i < kLossCauses; ++i) {
        const auto cause = static_cast<Loss>(i);
        samples.push_back({loss_name(cause), losses.count(cause)});
    }
    out.add(MetricType::Gauge, "causeway_lost_messages",
            "Acknowledged messages that were lost, until an operator clears them", "cause",
            samples);
}

void add_covers(const state::Statistics& state, Families& out) {
    std::uint64_t covers = 0;
    std::uint64_t bytes = 0;
    for (const state::PeerStatus& peer : state.peers) {
        covers += peer.covered ? 1 : 0;
        bytes += peer.covered_bytes;
    }
    out.gauge("causeway_standby_covers", "Sets that those led here cover", covers);
    out.gauge("causeway_standby_held_bytes", "What they hold for other sets", bytes);
    const state::Counters& c = state.counters;
    out.add(MetricType::Counter, "causeway_standby_messages_total",
            "Messages that a partner has held, and how they came back", "outcome",
            {{"held", c.cover_held}, {"in_order", c.cover_returned}, {"late", c.cover_late}});
}

void add_core(const node::NodeStatus& node, Families& out) {
    out.gauge("causeway_core_serving", "1: this node reaches a leader of every set",
              node.serving ? 1 : 0);
    out.gauge("causeway_core_disk_low", "1: publishes are refused for lack of space",
              node.disk_low ? 1 : 0);
    std::vector<std::string> names;
    names.reserve(node.sets.size());
    for (const node::SetStatus& set : node.sets) {
        names.push_back(std::to_string(set.set.value()));
    }
    const auto per_set = [&](const char* name, const char* help, auto value) {
        std::vector<Sample> samples;
        for (std::size_t i = 0; i < node.sets.size(); ++i) {
            samples.push_back(Sample{names[i], value(node.sets[i])});
        }
        out.add(MetricType::Gauge, name, help, "set", samples);
    };
    using Set = node::SetStatus;
    per_set("causeway_core_leading", "1: this node leads the set",
            [](const Set& set) { return std::uint64_t{set.serving ? 1U : 0U}; });
    per_set("causeway_core_leader", "Number of the node that leads the set; 0: not known",
            [](const Set& set) { return set.leader.value(); });
    per_set("causeway_core_term", "Raft term", [](const Set& set) { return set.term; });
    per_set("causeway_core_commit_index", "Raft commit index",
            [](const Set& set) { return set.commit_index; });
    per_set("causeway_core_applied_index", "Last applied entry",
            [](const Set& set) { return set.applied_index; });
    per_set("causeway_core_compacted_index", "Log compacted up to",
            [](const Set& set) { return set.compacted_index; });
    out.counter("causeway_core_gateways_down_total", "Gateway streams declared dead",
                node.gateways_down);
    out.counter("causeway_core_links_refused_total",
                "Connections from nodes refused for their certificate or handshake",
                node.links_refused);
    out.counter("causeway_core_commands_total", "Commands taken", node.commands);
    out.counter("causeway_core_unlogged_total", "QoS 0 publishes taken", node.unlogged);
    out.counter("causeway_core_unlogged_dropped_total",
                "QoS 0 that was dropped between sets, or for a loop that was too far behind",
                node.unlogged_dropped);
    out.counter("causeway_core_refused_disk_total", "Commands refused for lack of space",
                node.refused_disk);
    out.counter("causeway_core_braked_seconds_total", "Time for which sets have braked publishers",
                node.braked_ms / 1000);
    out.counter("causeway_wal_syncs_total", "Batches made durable", node.log.log.batches);
    out.counter("causeway_wal_written_bytes_total", "Bytes written to the log",
                node.log.log.bytes_written);
    out.gauge("causeway_wal_used_bytes", "Log segments that hold something needed",
              node.log.log.used_bytes);
    out.real(MetricType::Gauge, "causeway_wal_waiting_seconds",
             "How long the oldest append has waited for the disk",
             seconds_of_us(node.log.oldest_pending_ms * 1000));
    const state::Statistics& state = node.state;
    out.gauge("causeway_sessions", "Sessions", state.sessions);
    out.gauge("causeway_sessions_attached", "Sessions with a connection", state.attached);
    out.gauge("causeway_subscriptions", "Subscriptions", state.subscriptions);
    out.gauge("causeway_interests", "Filters that sets hold for subscribers in other sets",
              state.exchange.held_interests);
    out.gauge("causeway_retained_messages", "Retained messages", state.retained_messages);
    out.gauge("causeway_inbox_messages", "Messages in inboxes", state.inbox_messages);
    out.gauge("causeway_inbox_bytes", "Their bytes, one that several share counted in each",
              state.inbox_bytes);
    out.gauge("causeway_devices", "Devices of the sets led here", state.records);
    out.gauge("causeway_devices_bytes", "Their records", state.records_bytes);
    const state::Counters& c = state.counters;
    out.add(MetricType::Counter, "causeway_inbox_copies_total",
            "Inbox copies by what became of them", "outcome",
            {{"made", c.inbox.made},
             {"acknowledged", c.inbox.acknowledged},
             {"expired", c.inbox.expired},
             {"evicted", c.inbox.evicted},
             {"session_ended", c.inbox.session_ended},
             {"handed_over", c.inbox.handed_over},
             {"moved", c.inbox.moved}});
    out.counter("causeway_retained_evicted_total",
                "Retained messages of rules and wills for which there was no room",
                c.retained_evicted);
    out.add(MetricType::Counter, "causeway_queue_copies_total",
            "Queue items by what became of them", "outcome",
            {{"made", c.queue.made},
             {"acknowledged", c.queue.acknowledged},
             {"expired", c.queue.expired},
             {"dead_lettered", c.queue.dead_lettered},
             {"evicted", c.queue.evicted},
             {"moved", c.queue.moved}});
    out.add(MetricType::Counter, "causeway_sink_deliveries_total",
            "Sink deliveries owed by what became of them", "outcome",
            {{"made", c.sink_made},
             {"delivered", c.sink_delivered},
             {"dead_lettered", c.sink_dead_lettered},
             {"evicted", c.sink_evicted}});
    out.add(MetricType::Counter, "causeway_self_items_total",
            "Wills and events on their way to the rules, by what became of them", "outcome",
            {{"made", c.self_made + c.events_dropped},
             {"done", c.self_done},
             {"dropped", c.events_dropped}});
    add_between_sets(state, out);
    add_covers(state, out);
    add_losses(state.losses, out);
    std::vector<Sample> queues;
    for (const QueueStatus& queue : state.queues) {
        queues.push_back(Sample{queue.name, queue.messages});
    }
    out.add(MetricType::Gauge, "causeway_queue_messages", "Messages in a queue", "queue", queues);
    std::vector<Sample> outboxes;
    for (const QueueStatus& outbox : state.outboxes) {
        outboxes.push_back(Sample{outbox.name, outbox.messages});
    }
    out.add(MetricType::Gauge, "causeway_outbox_messages", "Deliveries owed to a sink", "sink",
            outboxes);
}

void add_loads(const node::NodeStatus& node, Families& out) {
    std::vector<ClientMetric> sizes;
    std::vector<ClientMetric> loads;
    for (const node::SetStatus& set : node.sets) {
        const ClientMetric::Label label{"set", std::to_string(set.set.value())};
        sizes.emplace_back().label = {label};
        sizes.back().gauge.value = static_cast<double>(set.bytes);
        for (const auto& [thread, permille] :
             {std::pair("lane", set.lane_permille), std::pair("apply", set.apply_permille)}) {
            loads.emplace_back().label = {label, {"thread", thread}};
            loads.back().gauge.value = permille / 1000.0;
        }
    }
    out.gauges("causeway_set_bytes", "Size of this node's replica of the set", std::move(sizes));
    out.gauges("causeway_set_load_ratio",
               "Share of a thread's time that the replica has lately taken", std::move(loads));
}

void add_latencies(const node::NodeStatus& node, const net::ShardStatus& gateway, Families& out) {
    out.histogram("causeway_publish_duration_seconds",
                  "From reading a PUBLISH of QoS 1 or 2 to its PUBACK or PUBREC",
                  {series_of(gateway.publish_latency)});
    out.histogram("causeway_login_duration_seconds",
                  "From reading a CONNECT to the CONNACK that accepts it",
                  {series_of(gateway.login_latency)});
    out.histogram("causeway_wal_sync_duration_seconds", "Writing and syncing one batch of the log",
                  {series_of(node.log.sync_latency)});
    out.histogram("causeway_apply_duration_seconds", "Applying one batch of committed entries",
                  {series_of(node.apply_latency)});
}

}  // namespace

std::string render_api(const ApiLatencies& latencies) {
    Families families;
    families.histogram("causeway_api_request_duration_seconds",
                       "From a whole request to its answer",
                       {series_of(latencies.publish, {{"part", "publish"}}),
                        series_of(latencies.queues, {{"part", "queues"}}),
                        series_of(latencies.streams, {{"part", "streams"}}),
                        series_of(latencies.other, {{"part", "other"}})});
    return families.text();
}

std::string render_build(const std::string& version, std::uint32_t level) {
    Families families;
    families.real(
        MetricType::Gauge, "causeway_build_info", "Always 1; the labels name the program", 1,
        {{"version", version}, {"format_level", std::to_string(level)}, {"compiler", __VERSION__}});
    return families.text();
}

std::string render_process(const io::ProcessStatus& process,
                           std::optional<std::uint64_t> open_descriptors,
                           const Allowance& allowance) {
    Families out;
    out.real(MetricType::Counter, "process_cpu_seconds_total",
             "Processor time of all threads, in the program and in the kernel",
             seconds_of_us(process.processor_us));
    out.real(MetricType::Gauge, "process_start_time_seconds", "When the process began, since 1970",
             seconds_of_us(process.started_ms * 1000));
    out.gauge("process_resident_memory_bytes", "Memory in use", process.resident_bytes);
    out.gauge("process_virtual_memory_bytes", "Address space in use", process.virtual_bytes);
    out.gauge("process_threads", "Threads of the process", process.threads);
    if (open_descriptors) {
        out.gauge("process_open_fds", "File descriptors that are open", *open_descriptors);
    }
    out.gauge("process_max_fds", "File descriptors that may be open", process.descriptors_max);
    out.real(MetricType::Gauge, "causeway_cpu_limit_cores", "Processors that the node may use",
             allowance.processors);
    out.gauge("causeway_memory_limit_bytes", "Memory that the node may use",
              allowance.memory_bytes);
    out.gauge("causeway_disk_free_bytes", "Room on the file system of the data directory",
              allowance.disk_free_bytes);
    out.gauge("causeway_disk_size_bytes", "Size of that file system", allowance.disk_total_bytes);
    return out.text();
}

std::string render_old_names(const node::NodeStatus& node) {
    Families families;
    families.counter("causeway_wal_sync_us_total",
                     "Use causeway_wal_sync_duration_seconds_sum instead", node.log.sync_us);
    families.gauge("causeway_wal_waiting_ms", "Use causeway_wal_waiting_seconds instead",
                   node.log.oldest_pending_ms);
    return families.text();
}

std::string render_access(const RefusedCounters& refused, const RegisterCounters& registered) {
    Families families;
    families.add(MetricType::Counter, "causeway_api_refused_total",
                 "API requests refused before they were looked at", "reason",
                 {{"unknown", refused.unknown},
                  {"forbidden", refused.forbidden},
                  {"foreign", refused.foreign}});
    families.add(MetricType::Counter, "causeway_registrations_total",
                 "Requests of devices for credentials, by what became of them", "outcome",
                 {{"registered", registered.registered},
                  {"refused", registered.refused},
                  {"limited", registered.limited}});
    return families.text();
}

std::string render_push(const push::Status& push) {
    Families families;
    families.add(MetricType::Counter, "causeway_push_deliveries_total",
                 "Requests with a message to the endpoint of a queue", "outcome",
                 {{"delivered", push.delivered}, {"failed", push.failed}});
    families.add(MetricType::Counter, "causeway_push_checks_total",
                 "Check-backs at the endpoint of a queue, by their answer", "outcome",
                 {{"commit", push.commits},
                  {"rollback", push.rollbacks},
                  {"unknown", push.undecided},
                  {"failed", push.checks_failed}});
    families.counter("causeway_push_unrecorded_total",
                     "Outcomes of such requests that the queue did not confirm", push.unrecorded);
    families.gauge("causeway_push_in_flight", "Requests under way to the endpoints of queues",
                   push.in_flight);
    std::vector<Sample> failing;
    for (const std::string& queue : push.failing) {
        failing.push_back({queue, 1});
    }
    families.add(MetricType::Gauge, "causeway_push_failing",
                 "The last request to an endpoint of this queue failed", "queue", failing);
    return families.text();
}

std::string render_metrics(const node::NodeStatus& node, const net::ShardStatus& gateway) {
    Families families;
    add_gateway(gateway, families);
    add_auth(gateway, families);
    add_core(node, families);
    add_loads(node, families);
    add_streams(node.state.streams, families);
    add_shadows(node.state.shadows, families);
    add_latencies(node, gateway, families);
    return families.text();
}

}  // namespace causeway::api
