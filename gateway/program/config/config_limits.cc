// The section "limits" of the configuration.
#include <algorithm>
#include <limits>

#include "core/queue/parking.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

void read_gateway_limits(Section& section, Config& out) {
    net::ShardOptions& shard = out.gateway.shard;
    session::Limits& client = shard.limits;
    section.under("gateway");
    section.number("loops", out.gateway.loops, 0, 256,
                   "The number of gateway threads. Each serves all listeners. 0 means one for "
                   "each processor that the hub may run on at its start. If its cgroup or one "
                   "above it has a lower CPU quota, as with `docker run --cpus` or a CPU limit "
                   "in Kubernetes, 0 means that quota rounded up.");
    section.number("connections_max", shard.connections_max, 1, 100'000'000,
                   "The connections of a node, including those of Kafka clients. A further one "
                   "is closed at once. Near the limit, [the largest owner is refused "
                   "first](limits.md#shares-of-a-node). The [limit on open "
                   "files](limits.md#open-files) may allow fewer.");
    section.number("packet_bytes_max", client.packet_bytes_max, 256, 4 * kMiB,
                   "A larger packet closes the connection with 0x95.");
    section.number("topic_levels_max", client.topic_levels_max, 1, 32'768,
                   "A topic with more levels is refused with 0x90, and such a filter with 0x8F.");
    section.number("topic_bytes_max", client.topic_bytes_max, 1, 65'535,
                   "A longer topic is refused with 0x90, and a longer filter with 0x8F.");
    section.number("topic_aliases_max", client.topic_alias_maximum, 0, 65'535,
                   "A higher topic alias closes the connection with 0x94. The hub itself uses "
                   "no more aliases than this or than the client allows, and sends other topics "
                   "in full.");
}

void read_client_limits(Section& section, Config& out) {
    net::ShardOptions& shard = out.gateway.shard;
    session::Limits& client = shard.limits;
    section.under("gateway");
    section.number("publish_rate_max", client.publish_rate_max, 0, 1'000'000,
                   "The publishes per second of one client, or of [all connections of a "
                   "device](../devices/devices.md#rates). The hub pauses reading from a faster "
                   "client. If the device has a rate of its own, the lower one applies. 0 means "
                   "no limit.");
    section.number("publish_bytes_rate_max", client.publish_bytes_rate_max, 0, 1024 * kMiB,
                   "Like `limits.publish_rate_max`, for the bytes of topics and payloads per "
                   "second. 0 means no limit.");
    section.number("receive_maximum", client.receive_maximum, 1, 65'535,
                   "The unanswered publishes of one client at QoS 1 and 2. An MQTT 5.0 client "
                   "that sends more is closed with 0x93. The hub stops reading from a 3.1.1 "
                   "client until half are answered.");
    section.number("inflight_max", client.inflight_max, 1, 65'535,
                   "The unacknowledged deliveries to one client, unless its Receive Maximum is "
                   "lower. Further messages wait in its inbox. Their [bytes are "
                   "limited](../devices/mqtt.md#small-devices) too.");
    section.under("slow clients");
    section.number("output_bytes_max", shard.output_bytes_max, 64 << 10, 1024 * kMiB,
                   "The bytes that may wait in memory for one client that does not read or does "
                   "not acknowledge. At the limit, further QoS 0 messages are dropped and "
                   "counted. Those at QoS 1 and 2 wait in its inbox, which [a clean session "
                   "gets too](../devices/mqtt.md#apps-that-are-behind) when it falls behind. "
                   "One that finds the memory full while there is no inbox closes the "
                   "connection with 0x97. Answers such as PUBACK and PINGRESP [overtake waiting "
                   "messages](../devices/mqtt.md#small-devices), and may exceed the limit by "
                   "half. The hub then stops reading from the client until it is below the "
                   "limit, and closes it with 0x97 if that takes 60 s. Do not go below 2 MiB: "
                   "the hub sends that much of an inbox at once, so a client with a backlog "
                   "could lose QoS 0 messages or not be read.");
    section.number("client_memory_bytes_max", shard.memory_bytes_max, 0, kTiB,
                   "The bytes that may wait in memory for all clients of a node together, and of "
                   "their partly read packets. 0 means a quarter of the cgroup's memory limit, or "
                   "of the machine's memory. The loops divide it evenly, and each has at least "
                   "16 MiB. From half of it on, [slow clients are "
                   "paced](../operate/capacity.md#memory-for-slow-clients): their messages wait on "
                   "the disk, QoS 0 is dropped for them, and their large packets are read later. "
                   "Beyond it, those that lag and hold the most are closed with 0x97.");
    section.under("gateway");
    section.number("connect_timeout_s", client.connect_timeout_s, 1, 3600,
                   "A client that has sent no CONNECT within this time is closed, and so is a "
                   "Kafka client that has not logged in. A CONNECT that the core has not "
                   "answered by then gets 0x88, or no answer if it may have taken effect.");
    section.number("packet_timeout_s", client.packet_timeout_s, 0, 86'400,
                   "A packet that takes longer to arrive closes the connection with 0x83, "
                   "whatever the keep alive is. 0 means no limit.");
}

void read_admission_limits(Section& section, Config& out) {
    net::ShardOptions& shard = out.gateway.shard;
    net::AdmissionOptions& admission = shard.admission;
    section.under("admission");
    section.number("listen_backlog", out.gateway.listen_backlog, 1, 65'535,
                   "The connections that the kernel holds for each listener of each loop, up to "
                   "`net.core.somaxconn`. A further SYN is dropped, and the client retries it.");
    section.number("accept_rate_max", admission.accept_rate_max, 0, 1'000'000,
                   "The connections per second that the node admits from the lobby, divided "
                   "evenly among its loops. More wait there. 0 means no limit.");
    section.number("lobby_max", admission.lobby_max, 0, 1'000'000,
                   "The connections in each loop's lobby, where they wait unread until they are "
                   "admitted. More stay in the kernel's backlog. `limits.connect_timeout_s` "
                   "does not run in either place. With 0, connections wait only in the backlog.");
    section.number("half_open_max", admission.half_open_max, 1, 1'000'000,
                   "The admitted connections of the node that have sent no CONNECT yet, divided "
                   "evenly among its loops. At the limit, none leave the lobby until a quarter "
                   "of these places is free.");
    section.number("tls_handshakes_max", admission.tls_handshakes_max, 1, 65'535,
                   "The TLS handshakes in progress in each loop. More wait. A handshake counts "
                   "from the client's first bytes, for at most 2 s.");
    section.number("tls_handshakes_per_turn", shard.tls_handshakes_per_turn, 1, 65'535,
                   "The TLS handshakes that each loop begins or continues in one pass over its "
                   "sockets. More wait for the next pass.");
    section.number("connects_in_flight_max", admission.connects_in_flight_max, 1, 65'535,
                   "The CONNECTs of each loop that wait for the core's answer. More wait in a "
                   "queue, in order. SCRAM clients do not count during their exchange, so they "
                   "can exceed the limit.");
    section.number("connect_queue_max", admission.connect_queue_max, 0, 1'000'000,
                   "The CONNECTs that may wait in each loop's queue, which also holds at most "
                   "64 MiB. When one product has filled it, [a "
                   "reserve](limits.md#shares-of-a-node) remains for the others. A CONNECT is "
                   "refused with 0x89 if the queue is full, or if it has waited for "
                   "`limits.connect_timeout_s`. An MQTT 5.0 client also gets `retry-after`, a "
                   "random time of at most 60 s.");
    section.number("address_rate_max", admission.address_rate_max, 0, 1'000'000,
                   "The connections per second from one address to each loop. More are closed. "
                   "The address in a PROXY header counts, if there is one. 0 means no limit.");
    section.number("client_rate_max", admission.client_rate_max, 0, 1'000'000,
                   "The CONNECTs per second with one client id to each loop. More are refused "
                   "with 0x9F. 0 means no limit.");
}

void read_session_limits(Section& section, Config& out) {
    net::ShardOptions& shard = out.gateway.shard;
    session::Limits& client = shard.limits;
    StateLimits& state = out.node.limits;
    section.under("gateway");
    section.number("history_events_max", shard.history_events_max, 0, 262'144,
                   "The connects, disconnects, refusals and denials that each loop "
                   "[remembers](../operate/client-history.md#what-is-remembered), at 280 bytes "
                   "each. At the limit, the oldest events of the most frequent cause are "
                   "dropped. 0 keeps none.");
    section.number("keep_alive_max_s", client.keep_alive_max_s, 0, 65'535,
                   "An MQTT 5.0 client that asks for a longer keep alive, or for none, is given "
                   "this one. 0 means no limit.");
    section.under("core");
    section.number("sessions_max", state.sessions_max, 1, 1'000'000'000,
                   "The sessions in a set. At the limit, a new client takes the place of an "
                   "[abandoned session](../devices/mqtt.md#abandoned-sessions), or else is "
                   "refused with 0x97. Existing sessions are still resumed.");
    section.number("subscriptions_per_session_max", state.subscriptions_per_session_max, 1,
                   1'000'000,
                   "The subscriptions of one session. A further filter is refused with 0x97, "
                   "which `causeway client why` and the log report.");
    section.number("unfolded_filters_max", state.peer.unfolded_filters_max, 0, 1'000'000'000,
                   "The filters in a set that differ only in their subscriber's client id, and "
                   "that another set holds one by one. Further ones are "
                   "[folded](../operate/spreading.md#downlinks), and nothing is refused.");
    section.number("session_expiry_max_s", state.session_expiry_max_s, 0,
                   std::numeric_limits<std::uint32_t>::max(),
                   "A longer Session Expiry Interval is shortened to this, and a persistent "
                   "MQTT 3.1.1 session lasts this long. The largest value means forever.");
    section.number("session_abandoned_after_s", state.session_abandoned_after_s, 1,
                   std::numeric_limits<std::uint32_t>::max(),
                   "A session whose client has been absent for this long while the hub ran is "
                   "[abandoned](../devices/mqtt.md#abandoned-sessions). An alarm names it, and it "
                   "ends only when sessions or the disk run short.");
    section.under("inboxes");
    section.number("inbox_messages_max", state.inbox.messages_max, 1, 1'000'000'000,
                   "The messages in the inbox (offline queue) of one [persistent "
                   "session](../devices/mqtt.md#sessions). A full inbox drops its oldest unsent "
                   "messages, or the new one if unacknowledged messages alone fill it. The "
                   "alarm `inbox_full` warns beforehand. A drop raises [the alarm for "
                   "losses](alarms.md#losses), and counts in "
                   "`causeway_inbox_copies_total{outcome=\"evicted\"}`. The log names the "
                   "client that loses most, once in ten seconds. Rules get the "
                   "[event](../rules/rules.md#events) `$events/message/dropped` for each "
                   "message, with the reason `inbox_full`. The app [is "
                   "told](../devices/mqtt.md#sys) if it subscribes to `$SYS/session/dropped`.");
    section.number("inbox_bytes_max", state.inbox.bytes_max, 0, kTiB,
                   "Like `limits.inbox_messages_max`, for the bytes in one inbox. A message "
                   "counts in every inbox that has it, although it is stored once. With 0, only "
                   "`limits.all_inboxes_bytes_max` applies. An inbox is on the disk, and an "
                   "empty one takes no extra memory. A long one [slows down a "
                   "start](../operate/capacity.md#disks), so set this limit if sessions are "
                   "often abandoned.");
    section.number(
        "all_inboxes_bytes_max", state.all_inboxes_bytes_max, 0, 1024 * kTiB,
        "The bytes that all inboxes in a set store, where a shared message counts "
        "once. At the limit, [the largest inbox yields](../concepts/owners.md#full-inboxes). "
        "With 0, inboxes use [the pool](#shares-of-the-disk).");
}

void read_storage_limits(Section& section, Config& out) {
    StateLimits& state = out.node.limits;
    section.under("disk");
    section.number("streams_bytes_max", state.streams_bytes_max, 0, 1024 * kTiB,
                   "The bytes of a set's partitions of [streams](../apps/streams.md). At the "
                   "limit, records are refused unless others give way. With 0, streams use the "
                   "pool.");
    section.number("standby_bytes_max", state.cover_bytes_max, 0, 1024 * kTiB,
                   "The bytes that a set holds for another that it [covers as a "
                   "standby](../operate/standby.md). At the limit, it refuses that set's "
                   "publishes with 0x97 and its sends with 507. With 0, standbys use the pool.");
    section.number("ways_bytes_max", out.node.disk_plan.peer_channel_bytes_max, 0, 1024 * kTiB,
                   "The bytes of messages in transit to other sets, for all sets of a node "
                   "together. At the limit, a publish that would have to wait for another set "
                   "is refused with 0x97. With 0, they use the pool.");
    section.under("kafka");
    section.number("kafka_idle_timeout_s", out.kafka_idle_timeout_s, 1, 86'400,
                   "A Kafka connection that has had no request in flight for this long is "
                   "closed. The client reconnects for its next request.");
    section.under("core");
    section.number("retained_messages_max", state.retained.messages_max, 0, 1'000'000'000,
                   "The retained messages in a set. A publish that would retain one more is "
                   "refused with 0x97.");
    section.number("retained_bytes_max", state.retained.bytes_max, 0, kTiB,
                   "The bytes of the retained messages in a set. A publish that would exceed "
                   "them is refused with 0x97.");
    section.number("queue_messages_max", state.queue.messages_max, 1, 1'000'000'000'000,
                   "The messages of one queue in a set, unless the queue has a `max_messages`. "
                   "At the limit, a publish that a rule would put into the queue is refused with "
                   "0x97, and a send with 507. By default only the [share of the "
                   "disk](#shares-of-the-disk) bounds a queue.");
    section.number("queue_bytes_max", state.queue.bytes_max, 1024, 1024 * kTiB,
                   "Like `limits.queue_messages_max`, for the bytes of one queue in a set.");
}

void read_outbox_and_record_limits(Section& section, StateLimits& state) {
    section.under("outboxes");
    section.number("outbox_messages_max", state.outbox.messages_max, 1, 1'000'000'000'000,
                   "The deliveries in an outbox, which each sink has in each set. At the limit, "
                   "a publish that a rule would send to that sink is refused with 0x97, but "
                   "[old deliveries give way](../rules/parking.md#old-deliveries). An outbox is "
                   "on the disk, so a long one takes no more memory than a short one.");
    section.number("outbox_bytes_max", state.outbox.bytes_max, 0, 1024 * kTiB,
                   "Like `limits.outbox_messages_max`, for the bytes in an outbox. A delivery "
                   "counts with its body, topic, key and properties, plus 32 bytes. With 0, "
                   "outboxes use [the pool](#shares-of-the-disk). Each may take 31/32 of what the "
                   "others leave, and always 8 MiB. Any other "
                   "value applies to each sink in each set, and full outboxes could together "
                   "fill the disk. While [the disk is "
                   "full](../operate/troubleshooting.md#the-disk-is-full), sinks keep "
                   "delivering, and an outbox above 256 MiB accepts nothing from events and "
                   "timers.");
    section.under("core");
    section.number("records_max", state.records.count_max, 0, 1'000'000'000,
                   "The registered devices in a set. A further one is refused with 507.");
    section.number("records_bytes_max", state.records.bytes_max, 0, 1024 * kTiB,
                   "The bytes of the keys and records of the devices in a set. At the limit, a "
                   "further device is refused with 507. The set's "
                   "[shadows](../devices/shadows.md), commands and jobs may take as much again.");
}

void read_rule_limits(Section& section, Config& out) {
    StateLimits& state = out.node.limits;
    rules::EvalLimits& budget = out.rules.limits;
    section.under("disk");
    section.number("parked_bytes_max", state.parked_bytes_max, 0, 1024 * kTiB,
                   "The bytes of the parked messages in a set. At the limit, the largest "
                   "[parking queue](../rules/parking.md#how-much-is-kept) drops its oldest "
                   "messages. With 0, parked messages use the pool, and may always take 8 MiB in "
                   "each set.");
    section.under("rules");
    section.flag("park_failures", budget.parks,
                 "If true, a message that a rule fails on or that a sink gives up is "
                 "[parked](../rules/parking.md). If false, it is dropped.");
    // A limit of one byte would say that nothing is parked.
    state.parked_bytes_max += state.parked_bytes_max == kNoParking ? 1 : 0;
    state.parked_bytes_max = budget.parks ? state.parked_bytes_max : kNoParking;
    section.number("rule_steps_max", budget.steps_per_rule, 1'000, 10'000'000,
                   "The evaluation steps of one rule for a small message. A rule that exceeds "
                   "one of its [budgets](../rules/rules.md#budgets) fails for that "
                   "message. Other publishers of the lane wait while a rule runs.");
    section.number("rule_memory_bytes_max", budget.scratch_bytes, 64 << 10, 256 * kMiB,
                   "The memory for the values that one rule makes for a small message. A rule "
                   "that needs more fails for that message.");
    section.number("rule_output_bytes_max", budget.grown_output_bytes_max, 0, 16 * kMiB,
                   "The most that a large payload adds to the budget for the bytes of its "
                   "outputs. 0 means what the smallest log holds. With any other value, "
                   "`wal.segment_bytes` must on every node be at least twice the sum of this, "
                   "`limits.packet_bytes_max` and 3 MiB, which its default is.");
    budget.steps = std::max(budget.steps, 4 * budget.steps_per_rule);
}

}  // namespace

std::string read_limits(const Json& json, Config& out) {
    Section section(json, "limits");
    read_gateway_limits(section, out);
    read_client_limits(section, out);
    read_admission_limits(section, out);
    read_session_limits(section, out);
    read_storage_limits(section, out);
    read_outbox_and_record_limits(section, out.node.limits);
    read_rule_limits(section, out);
    net::ShardOptions& shard = out.gateway.shard;
    shard.limits.waiting_bytes_max = shard.output_bytes_max;
    return section.done();
}

}  // namespace causeway::root
