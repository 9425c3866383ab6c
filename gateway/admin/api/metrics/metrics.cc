#include "gateway/admin/api/metrics/metrics.h"

#include <utility>
#include <vector>

#include "gateway/access/auth/authenticate.h"
#include "gateway/admin/api/metrics/metric_families.h"

namespace causeway::api {
namespace {

void add_shadows(const shadow::Totals& t, Families& out) {
    std::vector<Sample> ended;
    for (auto state = static_cast<std::size_t>(shadow::State::kSucceeded);
         state < shadow::kStateNames.size(); ++state) {
        ended.push_back({shadow::kStateNames.at(state), t.commands.all.at(state)});
    }
    out.gauge("causeway_shadows", "Shadows of devices", t.shadows);
    out.gauge("causeway_shadows_bytes",
              "Bytes that shadows, commands and jobs take of limits.records_bytes_max", t.bytes);
    out.counter("causeway_shadows_changes_total", "Updates and deletions of shadows", t.changes);
    out.counter("causeway_shadows_rejected_total",
                "Requests for shadows, commands and jobs that a set answered with an error",
                t.rejected);
    out.gauge("causeway_commands_open", "Commands to devices that have no outcome yet",
              t.commands[shadow::State::kPending]);
    out.add(MetricType::Counter, "causeway_commands_ended_total",
            "Commands to devices that have an outcome", "outcome", ended);
}

void add_streams(const streaming::Totals& t, Families& out) {
    out.add(MetricType::Counter, "causeway_streams_records_total",
            "Records of all streams by what became of them, where appended is the sum of the other "
            "outcomes and the retained records",
            "outcome",
            {{"appended", t.records.appended},
             {"expired", t.records.expired},
             {"compacted", t.records.compacted},
             {"deleted", t.records.deleted},
             {"moved", t.moved}});
    out.add(MetricType::Counter, "causeway_streams_routed_total",
            "Records of rules and captures on their way into streams, where made and arrived from "
            "other sets add up to the other outcomes and the waiting records",
            "outcome",
            {{"made", t.made},
             {"arrived", t.arrived},
             {"appended", t.routed},
             {"forwarded", t.forwarded},
             {"dropped", t.dropped}});
    out.gauge("causeway_streams_retained_records", "Records in all streams", t.records.retained);
    out.gauge("causeway_streams_retained_bytes", "Bytes in all streams", t.records.bytes);
    out.gauge("causeway_streams_waiting_records",
              "Records that wait for their stream to be created", t.waiting);
}

void add_auth(const net::ShardStatus& gateway, Families& out) {
    std::vector<Sample> denied;
    for (std::size_t i = 1; i < auth::kDenials; ++i) {  // 0: none
        denied.push_back({auth::name(static_cast<auth::Denial>(i)), gateway.auth.denied[i]});
    }
    out.add(MetricType::Counter, "causeway_auth_denied_total",
            "Failed logins, with failed pre-shared keys and SCRAM proofs under bad_credentials",
            "reason", denied);
    std::vector<Sample> granted;
    for (std::size_t i = 0; i < auth::kSchemes; ++i) {
        granted.push_back({auth::name(static_cast<auth::Scheme>(i)), gateway.auth.granted[i]});
    }
    out.add(MetricType::Counter, "causeway_auth_granted_total", "Successful logins of devices",
            "scheme", granted);
    out.counter("causeway_auth_rechecked_total",
                "Connections that were checked again after a change of devices, products or bans",
                gateway.auth.rechecked);
    out.counter("causeway_auth_closed_total",
                "Connections that were closed after a change of devices, products or bans",
                gateway.auth.closed);
    out.counter("causeway_password_hashes_total",
                "Slow password hashes that logins have cost, whether right or wrong",
                gateway.auth.password_hashes);
    out.counter("causeway_passwords_recognized_total",
                "Passwords that were recognized at once, in place of a slow hash",
                gateway.auth.passwords_recognized);
    const session::Counters& s = gateway.sessions;
    out.counter("causeway_auth_expired_total", "Connections whose token or credential expired",
                s.denied.credentials_expired);
    out.counter("causeway_publishes_denied_total", "Publishes that permissions denied",
                s.denied.publishes);
    out.counter("causeway_filters_denied_total", "Subscriptions that permissions denied",
                s.denied.filters);
    out.counter("causeway_deliveries_denied_total", "Deliveries that permissions denied",
                s.denied.deliveries);
}

void add_pacing(const net::ShardStatus& gateway, Families& out) {
    const Pacing& pacing = gateway.pacing;
    out.add(
        MetricType::Gauge, "causeway_commands_held",
        "Commands that gateway loops hold back now, to pace the sets", "kind",
        {{"connect", pacing.opens}, {"subscribe", pacing.subscribes}, {"close", pacing.closes}});
    out.gauge("causeway_pacing_window",
              "How many paced commands may be in flight, over all loops and sets", pacing.window);
    out.counter("causeway_pacing_slowdowns_total",
                "Times that slow answers halved a window of paced commands", pacing.slowdowns);
    out.counter("causeway_lobby_left_total", "Sockets whose clients gave up before they were read",
                gateway.left_lobby);
}

void add_gateway(const net::ShardStatus& gateway, Families& out) {
    const session::Counters& s = gateway.sessions;
    out.gauge("causeway_connections", "Open client connections", gateway.connections);
    out.gauge("causeway_connections_online", "Connections that have had their CONNACK",
              gateway.online);
    out.counter("causeway_connections_accepted_total", "Accepted sockets", gateway.accepted);
    out.add(MetricType::Counter, "causeway_connections_refused_total",
            "Refused connections, where connect is every CONNACK with an error and so includes "
            "client_rate and busy",
            "reason",
            {{"limit", gateway.refused_full},
             {"address_rate", gateway.refused_address},
             {"client_rate", gateway.refused_client},
             {"busy", gateway.refused_busy},
             {"tls", gateway.tls_failed},
             {"proxy_header", gateway.proxy_failed},
             {"websocket", gateway.websocket_refused},
             {"connect", s.connects_refused}});
    out.add(MetricType::Gauge, "causeway_connections_waiting",
            "Connections in each stage of being admitted, where half_open includes the two stages "
            "of TLS",
            "stage",
            {{"lobby", gateway.lobby},
             {"half_open", gateway.half_open},
             {"tls_queue", gateway.handshake_queue},
             {"tls_handshake", gateway.handshakes_under_way},
             {"connect_queue", gateway.connect_queue},
             {"connect_in_core", gateway.connects_in_flight}});
    add_pacing(gateway, out);
    out.counter("causeway_standby_sent_twice_total",
                "Messages that this node sent to a set without an answer, and then to its partner",
                gateway.sent_twice);
    out.counter("causeway_last_seen_dropped_total",
                "Reports of when a device was last seen that were dropped because too many waited",
                gateway.seen_dropped);
    out.counter("causeway_accept_pauses_total",
                "Times that new connections had to stay in the lobby, because of "
                "limits.half_open_max, limits.accept_rate_max or a busy core",
                gateway.accept_pauses);
    out.counter("causeway_tls_handshakes_total", "TLS handshakes begun", gateway.handshakes);
    out.counter("causeway_tls_resumed_total", "TLS handshakes that resumed a session",
                gateway.tls_resumed);
    out.counter("causeway_tls_psk_total", "TLS handshakes that asked for a pre-shared key",
                gateway.tls_psk);
    out.counter("causeway_tls_handed_over_total",
                "TLS connections that left OpenSSL for the hub's own record layer",
                gateway.tls_handed_over);
    out.counter("causeway_tls_dismissed_total",
                "Connections closed because their certificate or key is no longer valid",
                gateway.tls_dismissed);
    out.counter("causeway_connects_queued_total", "CONNECTs that had to wait for others",
                gateway.connects_queued);
    out.counter("causeway_connects_total", "Successful CONNECTs", s.connects_ok);
    out.counter("causeway_received_bytes_total", "Bytes received from clients, after decryption",
                gateway.bytes_in);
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
    out.add(MetricType::Counter, "causeway_publishes_total",
            "What became of received publishes, where refused includes the denied ones", "outcome",
            {{"ok", s.publishes_ok},
             {"refused", s.publishes_refused},
             {"unanswered_at_close", s.publishes_unanswered},
             {"repeated", s.publishes_repeated},
             {"qos0_passed", s.unlogged_passed}});
    out.add(
        MetricType::Counter, "causeway_deliveries_total", "PUBLISH packets sent", "qos",
        {{"0", s.deliveries_sent[0]}, {"1", s.deliveries_sent[1]}, {"2", s.deliveries_sent[2]}});
    out.add(MetricType::Counter, "causeway_deliveries_dropped_total",
            "Deliveries that the gateway dropped", "reason",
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
             {"slow_client", s.slow_closed},
             {"no_memory", s.limits.memory_closed}});
    out.gauge("causeway_client_memory_bytes",
              "Memory of messages and packets that are on their way to and from clients",
              gateway.memory.bytes);
    out.gauge("causeway_client_memory_limit_bytes",
              "The bound in force for causeway_client_memory_bytes. Slow clients are paced from "
              "half of it on",
              gateway.memory.bytes_max);
    out.gauge("causeway_client_memory_waiting_connections",
              "Connections that wait for memory to be sent a message, or to send one",
              gateway.memory.line);
    out.counter("causeway_deliveries_deferred_total",
                "Deliveries that were left on the disk for lack of memory, and are read again",
                s.limits.memory_deferred);
    out.add(MetricType::Counter, "causeway_limits_reached_total",
            "Times that a client was refused or paused at a limit, where topic includes wills and "
            "subscriptions includes queues",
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
    out.gauge("causeway_between_sets_items",
              "Items that wait for other sets: messages, wills, outputs of rules and changes of "
              "subscriptions",
              waiting);
    const state::Counters& c = state.counters;
    out.add(MetricType::Counter, "causeway_between_sets_sent_total",
            "Items for other sets by what became of them, where evicted ones met the limit, and "
            "made is the sum of the other outcomes and the waiting items",
            "outcome",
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
    out.gauge("causeway_standby_covers", "Sets that the sets led by this node cover now", covers);
    out.gauge("causeway_standby_held_bytes",
              "Bytes that the sets led by this node hold for other sets", bytes);
    const state::Counters& c = state.counters;
    out.add(MetricType::Counter, "causeway_standby_messages_total",
            "Messages that the sets led by this node have held as partners, and how those came "
            "back that were held for them",
            "outcome",
            {{"held", c.cover_held}, {"in_order", c.cover_returned}, {"late", c.cover_late}});
}

void add_backlogs(const node::BacklogCapacity& room, Families& out) {
    std::vector<Sample> kinds;
    for (const auto& [bytes, kind] : room.bytes_by_kind_name()) {
        kinds.push_back(Sample{kind, bytes});
    }
    out.add(
        MetricType::Gauge, "causeway_disk_backlog_bytes",
        "What the backlogs on this node take of their pool, without records that would give way",
        "kind", kinds);
    out.gauge("causeway_disk_backlog_pool_bytes",
              "What all backlogs on this node may take together", room.pool_bytes);
    out.gauge("causeway_disk_backlog_room_bytes",
              "What is left of the pool of backlogs, or of the free space if that is less",
              room.left_bytes);
}

void add_core(const node::NodeStatus& node, Families& out) {
    add_backlogs(node.backlogs, out);
    out.gauge("causeway_core_serving",
              "1 if this node reaches a leader of every set, as serving in /healthz",
              node.serving ? 1 : 0);
    out.gauge("causeway_core_disk_low",
              "1 if the disk counts as full, so that publishes are refused", node.disk_low ? 1 : 0);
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
    per_set("causeway_core_leading", "1 if this node leads the set. Labels: set",
            [](const Set& set) { return std::uint64_t{set.serving ? 1U : 0U}; });
    per_set("causeway_core_leader",
            "Number of the node that leads the set, or 0 if unknown. Labels: set",
            [](const Set& set) { return set.leader.value(); });
    per_set("causeway_core_term", "Raft term of the set. Labels: set",
            [](const Set& set) { return set.term; });
    per_set("causeway_core_commit_index", "Raft commit index on this node. Labels: set",
            [](const Set& set) { return set.commit_index; });
    per_set("causeway_core_applied_index", "Last entry that this node has applied. Labels: set",
            [](const Set& set) { return set.applied_index; });
    per_set("causeway_core_compacted_index", "Entry up to which the log is compacted. Labels: set",
            [](const Set& set) { return set.compacted_index; });
    out.counter("causeway_core_gateways_down_total", "Gateway loops that a set has declared dead",
                node.gateways_down);
    out.counter("causeway_core_links_refused_total",
                "Connections from nodes refused for their certificate or handshake",
                node.links_refused);
    out.counter("causeway_core_commands_total", "Commands that this node took as a leader",
                node.commands);
    out.counter("causeway_core_unlogged_total", "QoS 0 publishes taken", node.unlogged);
    out.counter("causeway_core_unlogged_dropped_total",
                "QoS 0 publishes that one set could not pass on to another, or that were dropped "
                "for a loop that was too far behind",
                node.unlogged_dropped);
    out.counter("causeway_core_refused_disk_total", "Commands refused for lack of disk space",
                node.refused_disk);
    out.counter("causeway_core_braked_seconds_total",
                "Whole seconds for which the sets led by this node have slowed their publishers "
                "(backpressure), summed over the sets",
                node.braked_ms / 1000);
    out.counter("causeway_wal_syncs_total", "Syncs of the write-ahead log", node.log.log.batches);
    out.counter("causeway_wal_written_bytes_total", "Bytes written to the write-ahead log",
                node.log.log.bytes_written);
    out.gauge("causeway_wal_used_bytes",
              "Size of the write-ahead log's segments that are still needed",
              node.log.log.used_bytes);
    out.real(MetricType::Gauge, "causeway_wal_waiting_seconds",
             "How long the oldest write has waited for the disk",
             seconds_of_us(node.log.oldest_pending_ms * 1000));
    const state::Statistics& state = node.state;
    out.gauge("causeway_sessions", "All sessions, with or without a connection", state.sessions);
    out.gauge("causeway_sessions_attached", "Sessions with a connection", state.attached);
    out.gauge("causeway_subscriptions", "Subscriptions", state.subscriptions);
    out.gauge("causeway_interests", "Filters that sets hold for subscribers in other sets",
              state.exchange.held_interests);
    out.gauge("causeway_retained_messages", "Retained messages", state.retained_messages);
    out.gauge("causeway_inbox_messages", "Messages that wait in inboxes (offline queues)",
              state.inbox_messages);
    out.gauge("causeway_inbox_bytes",
              "Bytes that wait in inboxes, measured as for limits.all_inboxes_bytes_max, so a "
              "shared message counts once",
              state.inbox_bytes);
    out.gauge("causeway_devices", "Registered devices", state.records);
    out.gauge("causeway_devices_bytes", "Size of the records of devices", state.records_bytes);
    const state::Counters& c = state.counters;
    out.add(MetricType::Counter, "causeway_inbox_copies_total",
            "Messages in inboxes by what became of them, where handed_over ones went to another "
            "member of a shared subscription, and made is the sum of the other outcomes and the "
            "waiting messages",
            "outcome",
            {{"made", c.inbox.made},
             {"acknowledged", c.inbox.acknowledged},
             {"expired", c.inbox.expired},
             {"evicted", c.inbox.evicted},
             {"session_ended", c.inbox.session_ended},
             {"handed_over", c.inbox.handed_over},
             {"moved", c.inbox.moved}});
    out.counter("causeway_retained_evicted_total",
                "Retained messages of rules and wills that did not fit into a limit",
                c.retained_evicted);
    out.add(MetricType::Counter, "causeway_queue_copies_total",
            "Messages in queues by what became of them", "outcome",
            {{"made", c.queue.made},
             {"acknowledged", c.queue.acknowledged},
             {"expired", c.queue.expired},
             {"dead_lettered", c.queue.dead_lettered},
             {"evicted", c.queue.evicted},
             {"moved", c.queue.moved}});
    out.add(MetricType::Counter, "causeway_sink_deliveries_total",
            "Deliveries to sinks by what became of them", "outcome",
            {{"made", c.sink_made},
             {"delivered", c.sink_delivered},
             {"dead_lettered", c.sink_dead_lettered},
             {"evicted", c.sink_evicted}});
    out.add(MetricType::Counter, "causeway_self_items_total",
            "Wills, events and recalls of rules with memory on their way to the rules, by what "
            "became of them",
            "outcome",
            {{"made", c.self_made + c.events_dropped},
             {"done", c.self_done},
             {"dropped", c.events_dropped}});
    add_between_sets(state, out);
    add_covers(state, out);
    add_losses(state.losses, out);
    const auto each = [](const std::vector<QueueStatus>& queues, auto count) {
        std::vector<Sample> samples;
        samples.reserve(queues.size());
        for (const QueueStatus& queue : queues) {
            samples.push_back(Sample{queue.name, queue.*count});
        }
        return samples;
    };
    out.add(MetricType::Gauge, "causeway_queue_messages",
            "Messages that wait in a queue, for the 500 longest ones of the node. Labels: queue",
            "queue", largest_samples(each(state.queues, &QueueStatus::messages)));
    out.add(MetricType::Gauge, "causeway_outbox_messages",
            "Deliveries that wait for a sink. Labels: sink", "sink",
            each(state.outboxes, &QueueStatus::messages));
    out.add(MetricType::Counter, "causeway_sink_given_up_total",
            "Deliveries that a sink has given up. Labels: sink", "sink",
            each(state.outboxes, &QueueStatus::dead_lettered));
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
    out.gauges("causeway_set_bytes",
               "Approximate size of this node's replica of the set. Labels: set", std::move(sizes));
    out.gauges("causeway_set_load_ratio",
               "Share of a thread's time that this node's replica has lately taken. Labels: set",
               std::move(loads));
}

void add_latencies(const node::NodeStatus& node, const net::ShardStatus& gateway, Families& out) {
    out.histogram("causeway_publish_duration_seconds",
                  "From reading a PUBLISH of QoS 1 or 2 until its PUBACK or PUBREC is written, "
                  "without what the gateway itself refuses",
                  {series_of(gateway.publish_latency)});
    out.histogram("causeway_login_duration_seconds",
                  "From reading a CONNECT to the CONNACK that accepts it, with the check of its "
                  "credentials and its wait in line, but without the TLS handshake",
                  {series_of(gateway.login_latency)});
    out.histogram("causeway_wal_sync_duration_seconds",
                  "The write and fsync of one batch of the write-ahead log",
                  {series_of(node.log.sync_latency)});
    out.histogram("causeway_apply_duration_seconds",
                  "Applying the entries of one set that were committed together",
                  {series_of(node.apply_latency)});
}

}  // namespace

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
