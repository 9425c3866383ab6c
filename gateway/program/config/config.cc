#include "gateway/program/config/config.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <absl/strings/ascii.h>

#include "core/io/loopback.h"
#include "gateway/program/config/bindings.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

std::string read_node(const Json& json, Config& out) {
    Section section(json, "node");
    section.text("id", out.node.name,
                 "The node's name, of 1 to 64 characters without spaces. Rules see it as the "
                 "field `node`.");
    section.text("data_dir", out.node.data_dir,
                 "The data directory, which holds [everything durable](../formats/README.md). "
                 "Only one process can use it at a time. Each start logs its path and closes it "
                 "to other users. If it also holds other files, the hub closes only its own. "
                 "The option `--data-dir` overrides this key and its variable.");
    section.text("zone", out.node.zone,
                 "The node's [availability zone](../operate/balancers.md#zones), of up to 64 "
                 "ASCII characters without spaces. It is converted to lower case.");
    absl::AsciiStrToLower(&out.node.zone);
    const auto is_visible = [](unsigned char c) { return c > ' ' && c < 0x7F; };
    if (out.node.zone.size() > control::kNameBytesMax ||
        !std::ranges::all_of(out.node.zone, is_visible)) {
        section.fault("zone", "must have at most 64 characters of ASCII, without spaces");
    }
    section.under("batching");
    section.number("batch_ms", out.node.batch_ms, 0, 20,
                   "The interval at which a gateway loop forwards publishes under load, so that "
                   "many share one log entry and one fsync. 0 turns batching off. It starts "
                   "when a loop receives 100 publishes a second from devices that each publish "
                   "only occasionally, and stops below that rate. With the default, a "
                   "PUBACK arrives up to 10 ms later, and a subscriber whose session is in "
                   "another set than the topic can wait one more interval. An ordinary QoS 0 "
                   "publish does not wait. Neither does that of a client whose previous publish "
                   "was forwarded within the last 50 ms, since it may be waiting for each "
                   "answer. Give all nodes the same value and keep their clocks synchronized: a "
                   "difference costs CPU time, but never a message.");
    section.under("last good");
    section.flag("keep_last_good", out.files.keep_last_good,
                 "If true, the hub keeps copies of the last valid files in `DATA/last-good`, "
                 "which only its user can read, so that it can also restart while a file is "
                 "broken. A start fails if it needs a copy and has none. The configuration file "
                 "and the secrets of sinks are never copied. Set it to false if keys must not "
                 "be written to the disk.");
    section.under("node");
    section.seconds("finish_upgrade_after_s", out.node.finish_upgrade_ms, 0, 365 * 86'400,
                    "An [upgrade](../operate/upgrade.md#finish) finishes automatically when "
                    "every node has run the new program for this long. With 0, only the command "
                    "finishes it.");
    if (const Json* roles = section.take(
            "roles", "array of `gateway`, `core`",
            "By default a node has both roles. A gateway serves clients, and a core node stores "
            "sets. Only a node that joins a cluster can omit `core`. A node without `gateway` "
            "must have no `listeners`.")) {
        const auto has = [&](const char* role) {
            return roles->is_array() &&
                   std::find(roles->begin(), roles->end(), role) != roles->end();
        };
        out.node.gateway = has("gateway");
        out.node.core = has("core");
        const std::size_t known = (out.node.gateway ? 1U : 0U) + (out.node.core ? 1U : 0U);
        if (known == 0 || roles->size() != known) {
            section.fault("roles", "must be [\"gateway\"], [\"core\"] or both");
        }
    }
    return section.done();
}

std::string read_leave(const Json& json, LeaveConfig& out) {
    Section section(json, "leave");
    section.seconds("within_s", out.within_ms, 0, 86'400,
                    "The time within which a node of a cluster [drains its clients at "
                    "SIGTERM](../operate/balancers.md#graceful-shutdown). With 0, it closes them "
                    "all at once. The systemd unit sets 120 by a variable, so change it there, "
                    "together with `TimeoutStopSec`.");
    section.seconds("notice_s", out.notice_ms, 0, 3'600,
                    "How long the node keeps serving after it has reported that it is not "
                    "ready. At SIGTERM it waits at most a third of `leave.within_s`. The key "
                    "also applies to [rebalancing](../operate/balancers.md#rebalancing).");
    section.number("clients_per_s", out.clients_per_s, 1, 1'000'000,
                   "How many clients the node disconnects per second when it drains or "
                   "rebalances. It drains faster if `leave.within_s` requires that.");
    return section.done();
}

std::string read_wal(const Json& json, wal::LogOptions& log, wal::WriterOptions& writer) {
    Section section(json, "wal");
    section.number("segment_bytes", log.segment_bytes, 8 * kMiB, 1024 * kMiB,
                   "The size of a segment, which is one file of the log. It must be a multiple "
                   "of 4096, and at least twice the sum of `limits.packet_bytes_max` and 2 MiB. "
                   "In a cluster, the largest packet limit of any node counts. Three segments "
                   "remain when everything is flushed.");
    section.number("bytes_max", log.bytes_max, 64 * kMiB, kTiB,
                   "Above this size of the log, the hub frees the oldest segment by copying "
                   "what it still needs to the end. If that does not help, it flushes the "
                   "store. The size must hold at least four segments.");
    section.number("sync_delay_us", writer.sync_delay_us, 0, 1'000'000,
                   "How long a write waits for others to share its fsync. Everything is written "
                   "to the log and synced before it is acknowledged.");
    section.number("sync_max_count", writer.sync_max_count, 1, 1'000'000,
                   "How many appends share one fsync. More wait for the next.");
    section.number("sync_max_bytes", writer.sync_max_bytes, 4096, 64 * kMiB,
                   "How many bytes share one fsync, but never more than half a segment. More "
                   "wait for the next.");
    if (log.segment_bytes % 4096 != 0) {
        section.fault("segment_bytes", "must be a multiple of 4096");
    }
    if (log.bytes_max < 4 * log.segment_bytes) {
        section.fault("bytes_max", "must hold at least four segments");
    }
    return section.done();
}

std::string read_store(const Json& json, node::NodeOptions& out) {
    Section section(json, "store");
    section.number("cache_bytes", out.store_cache_bytes, kMiB, kTiB,
                   "The size of the block cache of the store, which holds the state that "
                   "results from the log.");
    section.number("write_buffer_bytes", out.store_write_buffer_bytes, kMiB, 4096 * kMiB,
                   "The size of a buffer for unflushed writes. There are up to three buffers. On a "
                   "disk below 16 GiB, each takes at most a 256th of the disk, or 4 MiB.");
    section.number("disk_reserve_bytes", out.disk_reserve_bytes, 0, kTiB,
                   "With less free space than this, [the disk counts as "
                   "full](../operate/troubleshooting.md#the-disk-is-full) and publishes are "
                   "refused, until twice as much is free.");
    section.number("flush_bytes", out.flush.bytes, kMiB, kTiB,
                   "The store is flushed to the disk after this many bytes of log, and the log "
                   "up to there can then be deleted. After a crash, a node replays the log "
                   "since the last flush before it serves.");
    section.number("flush_interval_s", out.flush.interval_s, 1, 86'400,
                   "The store is also flushed after this time.");
    return section.done();
}

// With the listeners known: a scheme that lacks what it asks would refuse everybody.
void check_schemes(Section& section, const Config& config) {
    for (std::size_t i = 0; i < config.listeners.size(); ++i) {
        const auth::SchemeSet& schemes = config.listeners[i].policy.schemes;
        const std::string at = "listeners[" + std::to_string(i) + "].auth: ";
        if (schemes.has(auth::Scheme::kJwt) && config.auth.jwks_file.empty() &&
 config.auth.issuer.jwks_url.empty()) {
            section.adopt(at + "jwt needs the keys of tokens: auth.jwks_file or auth.jwks_url");
        }
        if (schemes.has(auth::Scheme::kHttp) && config.auth.http.url.empty()) {
            section.adopt(at + "http needs whom to ask: auth.http_url");
        }
    }
}

void read_top_level_keys(Section& section, Config& out) {
    section.under("node");
    section.text("bootstrap_file", out.bootstrap.file,
                 "A file with the products, devices and tokens that [a new hub starts "
                 "with](../start/init.md#the-bootstrap-file). It needs the API.");
    section.under("paths");
    section.flag("strict_paths", out.files.strict_paths,
                 "If true, a relative path in the configuration file always starts at the "
                 "folder of that file. If false, the hub uses a path that exists relative to "
                 "the working directory instead, and logs a warning. For `node.data_dir`, that "
                 "path must hold a hub's data. An absolute path avoids the warning.");
    section.under("node");
    section.text("rules_dir", out.rules_dir,
                 "The folder of the rule files. The hub reads every `*.json` below it, and "
                 "skips names that begin with a dot. It follows symbolic links and reads each "
                 "file once, so you can mount a Kubernetes ConfigMap here. While a link to a "
                 "folder is broken, the rules from that folder stay active. Changes are loaded "
                 "when the folder has been unchanged for half a second, and one error rejects "
                 "all rule files. If all files are gone, the last good rules stay. The folder does "
                 "not count while [a version](rule-api.md#put-a-version-of-rules) is active. The "
                 "option `--rules` overrides this key and its variable.");
    section.text("rules_secrets_dir", out.rules.secrets_dir,
                 "The only folder from which sinks [may read "
                 "files](../formats/rule-file.md#what-sinks-may-name) if the rules were applied "
                 "through the API. Without it, they may read none.");
    section.text("rules_output_dir", out.rules.output_dir,
                 "The only folder to which file sinks may write if the rules were applied "
                 "through the API. Without it, they may write to none.");
    section.text("issuer_dir", out.registration.issuer_dir,
                 "The folder with the intermediate CAs by which this node [issues devices' "
                 "certificates](../devices/certificates.md). Each is a pair `NAME.crt` and "
                 "`NAME.key`, and changes are read within seconds. Without it, the node issues "
                 "none.");
    if (!out.registration.issuer_dir.empty() && !out.api.enabled) {
        section.fault("issuer_dir", "only a node with the API issues certificates: remove one");
    }
    std::size_t level = 2;
    const std::vector<std::string> levels = {"trace", "debug", "info", "warn", "warning", "error"};
    section.word("log_level", level, levels,
                 "The least severe level that is logged. `warn` and `warning` are the same. The "
                 "log goes to standard output.");
    out.log.level = levels[level];
    std::size_t format = 0;
    section.word("log_format", format, {"text", "json"},
                 "With `json`, each line of the log is [one JSON "
                 "object](../operate/monitoring.md#the-log-as-json).");
    out.log.format = static_cast<LogFormat>(format);
}

std::string read_config(const Json& json, Config& out) {
    Section section(json, "");
    const auto inner = [&](const char* key, auto read) {
        if (const Json* value = section.find(key)) {
            section.adopt(read(*value));
        }
    };
    inner("node", [&](const Json& value) { return read_node(value, out); });
    inner("listeners", [&](const Json& value) { return read_listeners(value, out.listeners); });
    inner("auth", [&](const Json& value) { return read_auth(value, out.auth, out.gateway.shard); });
    check_schemes(section, out);
    inner("api", [&](const Json& value) { return read_api(value, out); });
    inner("registration",
          [&](const Json& value) { return read_registration(value, out.registration); });
    inner("audit", [&](const Json& value) { return read_audit(value, out.audit); });
    inner("sealing", [&](const Json& value) { return read_sealing(value, out.sealing); });
    inner("downloads",
          [&](const Json& value) { return read_downloads(value, out.gateway.downloads); });
    inner("sys", [&](const Json& value) { return read_sys(value, out); });
    inner("cluster",
          [&](const Json& value) { return read_cluster(value, out.node, out.tls.link); });
    section.adopt(find_self(out.node));
    inner("campus",
          [&](const Json& value) { return read_campus(value, out.node.campus, out.tls.campus); });
    inner("leave", [&](const Json& value) { return read_leave(value, out.leave); });
    inner("trace", [&](const Json& value) { return read_trace(value, out.trace); });
    inner("wal", [&](const Json& value) { return read_wal(value, out.node.log, out.node.writer); });
    inner("store", [&](const Json& value) { return read_store(value, out.node); });
    inner("alarms", [&](const Json& value) { return read_alarms(value, out.alarms); });
    inner("limits", [&](const Json& value) { return read_limits(value, out); });
    // A batch of the log is at most half a segment; the largest entry is a collected one, a packet
    // and what rules make of it.
    if (out.node.log.segment_bytes / 2 < out.gateway.shard.limits.packet_bytes_max + 2 * kMiB) {
        section.adopt(
            "wal.segment_bytes: must be at least twice (limits.packet_bytes_max + 2 MiB)");
    }
    if (const std::size_t grown = out.rules.limits.grown_output_bytes_max;
        grown != 0 && out.node.log.segment_bytes / 2 <
                          out.gateway.shard.limits.packet_bytes_max + grown + 3 * kMiB) {
        section.adopt(
            "wal.segment_bytes: must be at least twice (limits.packet_bytes_max + "
            "limits.rule_output_bytes_max + 3 MiB)");
    }
    read_top_level_keys(section, out);
    return section.done();
}

}  // namespace

// Where the program's default is not that of the module.
Config::Config() {
    node.data_dir = "data";
    // Home Assistant subscribes to each entity by itself, and ignores a refusal.
    node.limits.subscriptions_per_session_max = 20'000;
    // An inbox is bound by its bytes: an app may be away for minutes, and comes back to every
    // message.
    node.limits.inbox.messages_max = 1'000'000'000;
    node.limits.inbox.bytes_max = node::kLimitFromDiskSize;
    node.limits.all_inboxes_bytes_max = node::kLimitFromDiskSize;
    // So is an outbox, which may have to bear a day without its receiver.
    node.limits.outbox.messages_max = 1'000'000'000'000;
    node.limits.outbox.bytes_max = node::kLimitFromDiskSize;
    // One queue has no limit of its own. All together have their share of the disk.
    node.limits.queue = {.messages_max = 1'000'000'000'000, .bytes_max = std::uint64_t{1} << 50U};
    node.limits.session_expiry_max_s = kNeverExpires;
    node.limits.streams_bytes_max = node::kLimitFromDiskSize;
    node.limits.cover_bytes_max = node::kLimitFromDiskSize;
    node.limits.parked_bytes_max = node::kLimitFromDiskSize;
    node.limits.peer.bytes_max = node::kLimitFromDiskSize;
    node.limits.peer.messages_max = node::kLimitFromDiskSize;
    node.lanes = 0;
    gateway.loops = 0;
    gateway.shard.auth.slow_threads = 0;
    gateway.shard.auth.flapping.out_ms = 300'000;
}

// A lane has two threads, and the gateway loops need processors too.
std::uint32_t lanes_for(unsigned processors) { return std::clamp(processors / 2, 1U, 16U); }

// Anybody who guesses can keep them all busy, so their hashes must fit a small container too.
unsigned password_threads_for(unsigned processors, std::uint64_t memory_bytes) {
    constexpr std::uint64_t kBytesPerThread = std::uint64_t{256} << 20U;
    const auto fitting = std::min<std::uint64_t>(processors / 2, memory_bytes / kBytesPerThread);
    return std::clamp(static_cast<unsigned>(fitting), 1U, kPasswordThreadsMax);
}

net::GatewayOptions sized_for_machine(net::GatewayOptions options, unsigned processors,
                                      std::uint64_t memory_bytes) {
    if (options.loops == 0) {
        options.loops = processors;
    }
    if (options.shard.auth.slow_threads == 0) {
        options.shard.auth.slow_threads = password_threads_for(processors, memory_bytes);
    }
    return options;
}

bool Endpoint::is_loopback() const { return io::is_loopback(host); }

std::string Endpoint::text() const {
    const bool v6 = host.find(':') != std::string::npos;
    return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Endpoint> parse_endpoint(const std::string& text) {
    const std::string wanted = "must be ADDRESS:PORT, for example 127.0.0.1:1883 or [::1]:1883";
    const std::size_t colon = text.rfind(':');
    if (colon == std::string::npos || colon == 0) {
        return fail(wanted);
    }
    Endpoint endpoint;
    endpoint.host = text.substr(0, colon);
    if (endpoint.host.front() == '[' && endpoint.host.back() == ']') {
        endpoint.host = endpoint.host.substr(1, endpoint.host.size() - 2);
    }
    const std::string port = text.substr(colon + 1);
    if (port.empty() || port.size() > 5 ||
        port.find_first_not_of("0123456789") != std::string::npos || std::stoul(port) > 65'535) {
        return fail(wanted);
    }
    endpoint.port = static_cast<std::uint16_t>(std::stoul(port));
    return endpoint;
}

node::NodeDiskBudget disk_plan_of(const Config& config) {
    std::error_code unknown;
    const std::filesystem::space_info space = std::filesystem::space(config.node.data_dir, unknown);
    node::NodeDiskBudget plan = config.node.disk_plan;
    plan.disk_bytes = unknown ? 0 : space.capacity;
    plan.log_and_reserve_bytes = config.node.log.bytes_max + config.node.disk_reserve_bytes;
    return plan;
}

Config default_config(const std::string& data_dir) {
    Config config;
    config.node.data_dir = data_dir;
    ListenerConfig plain;
    plain.policy.anonymous = true;
    plain.bind = Endpoint{"127.0.0.1", 1883};
    config.listeners.push_back(plain);
    const std::filesystem::path certs = std::filesystem::path(data_dir) / "certs";
    std::error_code ignored;  // a folder of somebody else: its own error comes when it is opened
    if (std::filesystem::exists(certs / "server.crt", ignored)) {
        ListenerConfig tls;
        tls.tls = true;
        tls.policy.anonymous = true;
        tls.bind = Endpoint{"127.0.0.1", 8883};
        tls.certificate = certs / "server.crt";
        tls.private_key = certs / "server.key";
        tls.client_ca = certs / "ca.crt";
        tls.verify = Verify::kOptional;
        if (std::filesystem::exists(certs / "ca.crl", ignored)) {
            tls.handshake.crl = certs / "ca.crl";
        }
        config.listeners.push_back(tls);
    }
    return config;
}

std::string read_config_keys(const Json& json, Config& out) { return read_config(json, out); }

std::string fault_of_config(const Config& config) {
    if (std::string fault = port_given_twice(bindings_of(config)); !fault.empty()) {
        return fault;
    }
    if (config.listeners.empty() && config.node.gateway) {
        return "listeners: at least one is needed";
    }
    if (!config.listeners.empty() && !config.node.gateway) {
        return "listeners: a node without the role gateway has none";
    }
    for (const ListenerConfig& listener : config.listeners) {
        if (listener.kafka && !config.api.enabled) {
            return "api.enabled: a Kafka listener needs the API, which may stay on loopback";
        }
    }
    return "";
}

}  // namespace causeway::root
