// The sections "alarms", "trace" and "sys" of the configuration.
#include "core/curl/url.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

void read_backlog_alarms(Section& section, alarms::Options& out) {
    section.seconds("backlog_age_s", out.backlog_age_ms, 0, 31'536'000,
                    "Raises `queue_old` or `sink_failing` when a message in a queue or a "
                    "delivery to a sink has waited this long. A sink that fails raises its "
                    "alarm even with 0.");
    section.number("queue_full_percent", out.queue_full_percent, 0, 100,
                   "Raises `queue_full`, `outbox_full` or `parking_full` when a queue, an "
                   "outbox or the parked messages reach this share of their limit.");
    section.number("dead_letters", out.dead_letters, 0, 1'000'000'000,
                   "Raises `dead_letters` or `parked` when one set's part of a queue holds this "
                   "many dead letters or parked messages.");
    section.seconds("expired_for_s", out.expired_for_ms, 0, 31'536'000,
                    "Keeps `messages_expired` raised for this long after a message has expired "
                    "unread.");
    section.number("abandoned_sessions", out.abandoned_sessions, 0, 10'000,
                   "Raises `sessions_abandoned` when a set holds this many [abandoned "
                   "sessions](../devices/mqtt.md#abandoned-sessions).");
    section.number("group_lag_records", out.group_lag_records, 0, 1'000'000'000'000,
                   "Raises `group_lag` when a consumer group is this many records behind, "
                   "summed over its streams.");
    section.number("streams_full_percent", out.streams_full_percent, 0, 100,
                   "Raises `streams_full` when the streams in a set reach this share of "
                   "`limits.streams_bytes_max`.");
    section.number("budget_full_percent", out.budget_full_percent, 0, 100,
                   "Raises `budget_full` or `quota_full` when this share of a set's budget or "
                   "of an owner's [quota](../operate/quotas.md) is used.");
    section.seconds("growth_stuck_s", out.growth_stuck_ms, 0, 86'400,
                    "Raises `growth_stuck` when [growth](../operate/growing.md) has made no "
                    "progress for this long.");
    section.seconds("campus_lag_s", out.campus_lag_ms, 0, 86'400,
                    "Raises `campus_lag` when the copy in [a second "
                    "campus](../operate/campus.md) is this old.");
    section.number("inbox_full_percent", out.inbox_full_percent, 0, 100,
                   "Raises `inbox_full` when an inbox reaches this share of what it may hold.");
    section.number("ways_full_percent", out.ways_full_percent, 0, 100,
                   "Raises `ways_full` when what waits in a set for other sets reaches this "
                   "share of its limit.");
    section.seconds("way_age_s", out.way_age_ms, 0, 86'400,
                    "Raises `way_old` when an item has waited this long to reach another set.");
}

}  // namespace

std::string read_alarms(const Json& json, alarms::Options& out) {
    Section section(json, "alarms");
    section.number("interval_ms", out.interval_ms, 100, 600'000,
                   "How often a node checks for the causes of [alarms](alarms.md).");
    section.seconds("raise_after_s", out.raise_after_ms, 0, 86'400,
                    "How long a cause must last before its alarm is raised or becomes critical.");
    section.seconds("clear_after_s", out.clear_after_ms, 0, 86'400,
                    "How long a cause must be gone before its alarm clears.");
    section.number("disk_free_bytes", out.disk_free_bytes, 0, 1ULL << 60,
                   "Raises `disk` when less than this is free beyond "
                   "`store.disk_reserve_bytes`. A full disk raises it even with 0.");
    section.seconds(
        "backlog_room_s", out.backlog_room_ms, 0, 31'536'000,
        "Raises `backlog_room` when a quarter of the [room for "
        "backlogs](#shares-of-the-disk) is used, and the rest will last less than this.");
    section.number("fsync_ms", out.fsync_ms, 0, 600'000,
                   "Raises `fsync_slow` when writing and syncing the log takes this long.");
    section.number("certificate_days", out.certificate_days, 0, 3'650,
                   "Raises `certificate` this many days before a certificate expires, and at "
                   "least 30 for a CA or the issuer. With 0, only what has expired raises it, or "
                   "`device_certificates`.");
    section.number("refusals_per_minute", out.refusals_per_minute, 0, 1'000'000'000,
                   "Raises `refusals` when a node refuses connections at this rate.");
    section.number("clocks_apart_ms", out.clocks_apart_ms, 0, 86'400'000,
                   "Raises `clocks` when the clocks of two nodes differ by this much.");
    section.number("lag_entries", out.lag_entries, 0, 1'000'000'000,
                   "Raises `lag` when a voter is this many log entries behind.");
    read_backlog_alarms(section, out);
    return section.done();
}

std::string read_trace(const Json& json, tracing::Options& out) {
    Section section(json, "trace");
    section.number("sample_one_in", out.sample_one_in, 0, 1'000'000'000,
                   "One in this many of the messages that the node receives is always traced. 0 "
                   "means none. [Tracing on request](../operate/trace.md) needs no key of this "
                   "section.");
    section.flag("follow_traceparent", out.follow_traceparent,
                 "Whether a message is traced when its `traceparent` has the flag `sampled`, "
                 "and whether the [trace context](../operate/trace-steps.md#trace-context) of "
                 "other messages is propagated.");
    section.number("messages_per_s_max", out.messages_per_s_max, 1, 1'000'000,
                   "How many messages each gateway loop traces per second. Further ones are "
                   "counted, but not traced.");
    section.number("ring_bytes", out.ring_bytes, kMiB, 1024 * kMiB,
                   "The memory for recorded steps, which is allocated as they arrive. When it "
                   "is full, the oldest steps are dropped.");
    section.text(
        "otlp_url", out.otlp_url,
        "The full URL of an [OTLP/HTTP collector](../operate/trace.md#export-to-opentelemetry) "
        "(OpenTelemetry). Additional headers cannot be set.");
    if (!out.otlp_url.empty() && !curl::parse_url(out.otlp_url)) {
        section.fault("otlp_url", "must be a whole URL, such as http://127.0.0.1:4318/v1/traces");
    }
    section.text("otlp_ca_file", out.otlp_ca_file,
                 "A PEM file with the CAs of the collector. By default the system's CAs are "
                 "used.");
    section.number("otlp_timeout_ms", out.otlp_timeout_ms, 100, 60'000,
                   "How long a request to the collector may take.");
    return section.done();
}

std::string read_sys(const Json& json, Config& out) {
    Section section(json, "sys");
    section.number("interval_s", out.sys_interval_s, 0, 86'400,
                   "How often each node [publishes its counters](../devices/mqtt.md#sys) under "
                   "`$SYS`. 0 means never.");
    return section.done();
}

}  // namespace causeway::root
