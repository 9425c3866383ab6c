#include "gateway/program/config/config.h"

#include <algorithm>
#include <filesystem>
#include <limits>
#include <system_error>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/curl/url.h"
#include "core/io/loopback.h"
#include "core/queue/parking.h"
#include "gateway/access/tokens/sign_in.h"
#include "gateway/program/config/bindings.h"
#include "gateway/program/config/config_cluster.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

constexpr std::uint64_t kMiB = 1U << 20;
constexpr std::uint64_t kTiB = std::uint64_t{1} << 40;
constexpr std::uint64_t kU32 = std::numeric_limits<std::uint32_t>::max();

std::string read_node(const Json& json, Config& out) {
    Section section(json, "node");
    section.text("id", out.node.name);
    section.text("data_dir", out.node.data_dir);
    section.text("zone", out.node.zone);
    absl::AsciiStrToLower(&out.node.zone);
    const auto is_visible = [](unsigned char c) { return c > ' ' && c < 0x7F; };
    if (out.node.zone.size() > control::kNameBytesMax ||
        !std::ranges::all_of(out.node.zone, is_visible)) {
        section.fault("zone", "must have at most 64 characters of ASCII, without spaces");
    }
    section.number("batch_ms", out.node.batch_ms, 0, 20);
    section.flag("keep_last_good", out.files.keep_last_good);
    section.seconds("finish_upgrade_after_s", out.node.finish_upgrade_ms, 0, 365 * 86'400);
    if (const Json* roles = section.take("roles")) {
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
    section.seconds("within_s", out.within_ms, 0, 86'400);
    section.seconds("notice_s", out.notice_ms, 0, 3'600);
    section.number("clients_per_s", out.clients_per_s, 1, 1'000'000);
    return section.done();
}

std::string read_wal(const Json& json, wal::LogOptions& log, wal::WriterOptions& writer) {
    Section section(json, "wal");
    section.number("segment_bytes", log.segment_bytes, 8 * kMiB, 1024 * kMiB);
    section.number("bytes_max", log.bytes_max, 64 * kMiB, kTiB);
    section.number("sync_delay_us", writer.sync_delay_us, 0, 1'000'000);
    section.number("sync_max_count", writer.sync_max_count, 1, 1'000'000);
    section.number("sync_max_bytes", writer.sync_max_bytes, 4096, 64 * kMiB);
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
    section.number("cache_bytes", out.store_cache_bytes, kMiB, kTiB);
    section.number("write_buffer_bytes", out.store_write_buffer_bytes, kMiB, 4096 * kMiB);
    section.number("disk_reserve_bytes", out.disk_reserve_bytes, 0, kTiB);
    section.number("flush_bytes", out.flush.bytes, kMiB, kTiB);
    section.number("flush_interval_s", out.flush.interval_s, 1, 86'400);
    return section.done();
}

std::string read_limits(const Json& json, Config& out) {
    net::ShardOptions& shard = out.gateway.shard;
    net::AdmissionOptions& admission = shard.admission;
    session::Limits& client = shard.limits;
    StateLimits& state = out.node.limits;
    Section section(json, "limits");
    section.number("loops", out.gateway.loops, 0, 256);
    section.number("connections_max", shard.connections_max, 1, 100'000'000);
    section.number("packet_bytes_max", client.packet_bytes_max, 256, 4 * kMiB);
    section.number("topic_levels_max", client.topic_levels_max, 1, 32'768);
    section.number("topic_bytes_max", client.topic_bytes_max, 1, 65'535);
    section.number("topic_aliases_max", client.topic_alias_maximum, 0, 65'535);
    section.number("publish_rate_max", client.publish_rate_max, 0, 1'000'000);
    section.number("publish_bytes_rate_max", client.publish_bytes_rate_max, 0, 1024 * kMiB);
    section.number("receive_maximum", client.receive_maximum, 1, 65'535);
    section.number("inflight_max", client.inflight_max, 1, 65'535);
    section.number("output_bytes_max", shard.output_bytes_max, 64 << 10, 1024 * kMiB);
    section.number("connect_timeout_s", client.connect_timeout_s, 1, 3600);
    section.number("packet_timeout_s", client.packet_timeout_s, 0, 86'400);
    section.number("listen_backlog", out.gateway.listen_backlog, 1, 65'535);
    section.number("accept_rate_max", admission.accept_rate_max, 0, 1'000'000);
    section.number("lobby_max", admission.lobby_max, 0, 1'000'000);
    section.number("half_open_max", admission.half_open_max, 1, 1'000'000);
    section.number("tls_handshakes_max", admission.tls_handshakes_max, 1, 65'535);
    section.number("tls_handshakes_per_turn", shard.tls_handshakes_per_turn, 1, 65'535);
    section.number("connects_in_flight_max", admission.connects_in_flight_max, 1, 65'535);
    section.number("connect_queue_max", admission.connect_queue_max, 0, 1'000'000);
    section.number("address_rate_max", admission.address_rate_max, 0, 1'000'000);
    section.number("client_rate_max", admission.client_rate_max, 0, 1'000'000);
    section.number("history_events_max", shard.history_events_max, 0, 262'144);
    section.number("keep_alive_max_s", client.keep_alive_max_s, 0, 65'535);
    section.number("sessions_max", state.sessions_max, 1, 1'000'000'000);
    section.number("subscriptions_per_session_max", state.subscriptions_per_session_max, 1,
                   1'000'000);
    section.number("session_expiry_max_s", state.session_expiry_max_s, 0, kU32);
    section.number("inbox_messages_max", state.inbox.messages_max, 1, 1'000'000'000);
    section.number("inbox_bytes_max", state.inbox.bytes_max, 0, kTiB);
    section.number("all_inboxes_bytes_max", state.all_inboxes_bytes_max, 0, 1024 * kTiB);
    section.number("streams_bytes_max", state.streams_bytes_max, 0, 1024 * kTiB);
    section.number("standby_bytes_max", state.cover_bytes_max, 0, 1024 * kTiB);
    section.number("ways_bytes_max", out.node.disk_plan.ways_bytes_max, 0, 1024 * kTiB);
    section.number("kafka_idle_timeout_s", out.kafka_idle_timeout_s, 1, 86'400);
    section.number("retained_messages_max", state.retained.messages_max, 0, 1'000'000'000);
    section.number("retained_bytes_max", state.retained.bytes_max, 0, kTiB);
    section.number("queue_messages_max", state.queue.messages_max, 1, 1'000'000'000'000);
    section.number("queue_bytes_max", state.queue.bytes_max, 1024, 1024 * kTiB);
    section.number("outbox_messages_max", state.outbox.messages_max, 1, 1'000'000'000'000);
    section.number("outbox_bytes_max", state.outbox.bytes_max, 0, 1024 * kTiB);
    section.number("records_max", state.records.count_max, 0, 1'000'000'000);
    section.number("records_bytes_max", state.records.bytes_max, 0, 1024 * kTiB);
    section.number("parked_bytes_max", state.parked_bytes_max, 0, 1024 * kTiB);
    rules::EvalLimits& budget = out.rules.limits;
    section.flag("park_failures", budget.parks);
    // A limit of one byte would say that nothing is parked.
    state.parked_bytes_max += state.parked_bytes_max == kNoParking ? 1 : 0;
    state.parked_bytes_max = budget.parks ? state.parked_bytes_max : kNoParking;
    section.number("rule_steps_max", budget.steps_per_rule, 1'000, 10'000'000);
    section.number("rule_memory_bytes_max", budget.scratch_bytes, 64 << 10, 256 * kMiB);
    section.number("rule_output_bytes_max", budget.grown_output_bytes_max, 0, 16 * kMiB);
    budget.steps = std::max(budget.steps, 4 * budget.steps_per_rule);
    client.waiting_bytes_max = shard.output_bytes_max;
    client.session_expiry_max_s = state.session_expiry_max_s;
    return section.done();
}

std::string read_api(const Json& json, Config& out) {
    Section section(json, "api");
    ApiAccessConfig& access = out.api.access;
    bool plaintext = false;
    section.flag("enabled", out.api.enabled);
    section.flag("plaintext", plaintext);
    section.endpoint("bind", out.api.bind);
    section.number("connections_max", out.api.connections_max, 1, 1'000'000);
    section.text("public_url", out.api.public_url);
    if (!out.api.public_url.empty() && !access::is_origin(out.api.public_url)) {
        section.fault("public_url",
                      "must be like https://hub1.example.com:8080, with no / at its end");
    }
    section.text("certificate", access.certificate);
    section.text("private_key", access.private_key);
    section.text("client_ca", access.client_ca);
    section.text("crl", access.crl);
    if (const Json* operators = section.take("operators")) {
        section.adopt(read_roles(*operators, "api.operators", access.operators));
    }
    if (const Json* oidc = section.take("oidc")) {
        section.adopt(read_oidc(*oidc, access));
    }
    std::size_t auth = out.api.bind.is_loopback() ? 0 : 1;
    section.word("auth", auth, {"loopback", "required"});
    access.required = auth == 1;
    if (!out.api.bind.is_loopback() && !plaintext && access.certificate.empty()) {
        section.fault("bind",
                      "tokens would cross the network in the clear: bind it to loopback, give it a "
                      "certificate, or say \"plaintext\": true");
    }
    if (!out.api.bind.is_loopback() && !access.required) {
        section.fault("auth", "must be required: others than this machine reach the API");
    }
    if (access.certificate.empty() != access.private_key.empty()) {
        section.fault("private_key", "certificate and private_key: both or neither");
    }
    if (access.client_ca.empty() != access.operators.empty() ||
        (!access.client_ca.empty() && access.certificate.empty())) {
        section.fault("client_ca",
                      "operators' certificates need certificate, client_ca and operators (who has "
                      "which role)");
    }
    if (!access.crl.empty() && access.client_ca.empty()) {
        section.fault("crl", "no client certificate is asked for: set client_ca");
    }
    return section.done();
}

std::string read_registration(const Json& json, RegistrationConfig& out) {
    Section section(json, "registration");
    out.enabled = true;
    section.endpoint("bind", out.bind);
    section.text("certificate", out.certificate);
    section.text("private_key", out.private_key);
    section.number("address_rate_max", out.address_rate_max, 0, 1'000'000);
    if (out.certificate.empty() != out.private_key.empty()) {
        section.fault("private_key", "certificate and private_key: both or neither");
    }
    if (out.certificate.empty() && !out.bind.is_loopback()) {
        section.fault("certificate", "devices are told their secrets here: needs a certificate");
    }
    return section.done();
}

std::string read_audit(const Json& json, audit::LogOptions& out) {
    Section section(json, "audit");
    section.number("file_bytes_max", out.file_bytes_max, 64 << 10, 1024 * kMiB);
    section.number("files_max", out.files_max, 2, 10'000);
    return section.done();
}

std::string read_cluster_node(const Json& json, const std::string& path, node::Member& out) {
    constexpr std::uint64_t kFoundersMax = 7;
    Section section(json, path);
    std::uint64_t id = 0;
    Endpoint address;
    section.number("id", id, 1, kFoundersMax);
    section.text("name", out.name);
    section.endpoint("address", address);
    if (id == 0 || out.name.empty() || address.port == 0) {
        section.fault("", "needs id (from 1), name and address (ADDRESS:PORT)");
    }
    out.id = NodeId(id);
    out.host = address.host;
    out.port = address.port;
    return section.done();
}

std::string read_cluster_nodes(const Json& json, std::vector<node::Member>& out) {
    std::set<std::string> names;
    for (std::size_t i = 0; i < json.size(); ++i) {
        const std::string path = "cluster.nodes[" + std::to_string(i) + "]";
        node::Member& node = out.emplace_back();
        if (std::string fault = read_cluster_node(json[i], path, node); !fault.empty()) {
            return fault;
        }
        if (node.id.value() != i + 1 || !names.insert(node.name).second) {
            return path + ": ids are 1, 2, 3 … in this order, and each name is its own";
        }
    }
    return "";
}

std::string read_cluster(const Json& json, node::NodeOptions& out, certs::PeerTlsConfig& tls) {
    constexpr std::uint64_t kSetsMax = 64;
    constexpr std::uint64_t kReplicasMax = 7;
    Section section(json, "cluster");
    section.text("name", out.cluster);
    section.number("sets", out.sets, 0, kSetsMax);
    section.number("lanes", out.lanes, 0, kSetsMax);
    section.number("replicas", out.voters_per_set, 1, kReplicasMax);
    std::size_t automatic = 0;
    MonoMs grow_after_ms = 60'000;
    section.word("grow", automatic, {"manual", "auto"});
    section.seconds("grow_after_s", grow_after_ms, 1, 86'400);
    out.growth.after_ms = automatic == 0 ? 0 : grow_after_ms;
    std::size_t spreads = 0;
    MonoMs spread_after_ms = 30'000;
    section.word("spread", spreads, {"manual", "auto"});
    section.seconds("spread_after_s", spread_after_ms, 1, 86'400);
    out.growth.spread_after_ms = spreads == 0 ? 0 : spread_after_ms;
    std::uint32_t busy_percent = out.growth.hot_load / 10;
    section.number("busy_percent", busy_percent, 1, 100);
    out.growth.hot_load = busy_percent * 10;
    section.seconds("balance_leaders_after_s", out.balance_ms, 0, 86'400);
    section.number("kept_entries", out.kept_entries, 0, 100'000'000);
    Endpoint address;
    section.endpoint("address", address);
    if (address.port != 0) {
        out.host = address.host;
        out.port = address.port;
    }
    Endpoint bind{"", 0};
    section.endpoint("bind", bind);
    out.bind.host = bind.host;
    out.bind.port = bind.port;
    section.seconds("gateways_leave_after_s", out.gateways_leave_ms, 0, 86'400);
    section.text("certificate", tls.certificate);
    section.text("private_key", tls.private_key);
    section.text("ca", tls.ca);
    section.text("crl", tls.crl);
    const Json* nodes = section.take("nodes");
    if (nodes != nullptr && nodes->is_array()) {
        section.adopt(read_cluster_nodes(*nodes, out.members));
    }
    const Json* seeds = section.take("seeds");
    if (seeds != nullptr && seeds->is_array()) {
        for (const Json& seed : *seeds) {
            auto endpoint = parse_endpoint(seed.is_string() ? seed.get<std::string>() : "");
            if (!endpoint) {
                section.fault("seeds", endpoint.error().message);
                break;
            }
            out.seeds.emplace_back(endpoint->host, endpoint->port);
        }
    }
    check_cluster(section, out, tls);
    return section.done();
}

std::string read_trace(const Json& json, tracing::Options& out) {
    Section section(json, "trace");
    section.number("sample_one_in", out.sample_one_in, 0, 1'000'000'000);
    section.flag("follow_traceparent", out.follow_traceparent);
    section.number("messages_per_s_max", out.messages_per_s_max, 1, 1'000'000);
    section.number("ring_bytes", out.ring_bytes, kMiB, 1024 * kMiB);
    section.text("otlp_url", out.otlp_url);
    if (!out.otlp_url.empty() && !curl::parse_url(out.otlp_url)) {
        section.fault("otlp_url", "must be a whole URL, such as http://127.0.0.1:4318/v1/traces");
    }
    section.text("otlp_ca_file", out.otlp_ca_file);
    section.number("otlp_timeout_ms", out.otlp_timeout_ms, 100, 60'000);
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

std::string read_alarms(const Json& json, alarms::Options& out) {
    Section section(json, "alarms");
    section.number("interval_ms", out.interval_ms, 100, 600'000);
    section.seconds("raise_after_s", out.raise_after_ms, 0, 86'400);
    section.seconds("clear_after_s", out.clear_after_ms, 0, 86'400);
    section.number("disk_free_bytes", out.disk_free_bytes, 0, 1ULL << 60);
    section.number("fsync_ms", out.fsync_ms, 0, 600'000);
    section.number("certificate_days", out.certificate_days, 0, 3'650);
    section.number("refusals_per_minute", out.refusals_per_minute, 0, 1'000'000'000);
    section.number("clocks_apart_ms", out.clocks_apart_ms, 0, 86'400'000);
    section.number("lag_entries", out.lag_entries, 0, 1'000'000'000);
    section.seconds("backlog_age_s", out.backlog_age_ms, 0, 31'536'000);
    section.number("queue_full_percent", out.queue_full_percent, 0, 100);
    section.number("dead_letters", out.dead_letters, 0, 1'000'000'000);
    section.number("group_lag_records", out.group_lag_records, 0, 1'000'000'000'000);
    section.number("streams_full_percent", out.streams_full_percent, 0, 100);
    section.number("budget_full_percent", out.budget_full_percent, 0, 100);
    section.seconds("growth_stuck_s", out.growth_stuck_ms, 0, 86'400);
    section.seconds("campus_lag_s", out.campus_lag_ms, 0, 86'400);
    section.number("inbox_full_percent", out.inbox_full_percent, 0, 100);
    section.number("ways_full_percent", out.ways_full_percent, 0, 100);
    section.seconds("way_age_s", out.way_age_ms, 0, 86'400);
    return section.done();
}

std::string read_sys(const Json& json, Config& out) {
    Section section(json, "sys");
    section.number("interval_s", out.sys_interval_s, 0, 86'400);
    return section.done();
}

std::string read_config(const Json& json, Config& out) {
    Section section(json, "");
    const auto inner = [&](const char* key, auto read) {
        if (const Json* value = section.take(key)) {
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
    section.text("bootstrap_file", out.bootstrap.file);
    section.flag("strict_paths", out.files.strict_paths);
    section.text("rules_dir", out.rules_dir);
    section.text("rules_secrets_dir", out.rules.secrets_dir);
    section.text("rules_output_dir", out.rules.output_dir);
    std::size_t level = 2;
    const std::vector<std::string> levels = {"trace", "debug", "info", "warn", "warning", "error"};
    section.word("log_level", level, levels);
    out.log.level = levels[level];
    std::size_t format = 0;
    section.word("log_format", format, {"text", "json"});
    out.log.format = static_cast<LogFormat>(format);
    return section.done();
}

}  // namespace

// Where the program's default is not that of the module.
Config::Config() {
    node.data_dir = "data";
    // An inbox is bound by its bytes: an app may be away for minutes, and comes back to every
    // message.
    node.limits.inbox.messages_max = 1'000'000'000;
    node.limits.inbox.bytes_max = node::kByDisk;
    node.limits.all_inboxes_bytes_max = node::kByDisk;
    // So is an outbox, which may have to bear a day without its receiver.
    node.limits.outbox.messages_max = 1'000'000'000'000;
    node.limits.outbox.bytes_max = node::kByDisk;
    node.limits.streams_bytes_max = node::kByDisk;
    node.limits.cover_bytes_max = node::kByDisk;
    node.limits.parked_bytes_max = node::kByDisk;
    node.limits.peer.bytes_max = node::kByDisk;
    node.limits.peer.messages_max = node::kByDisk;
    node.lanes = 0;
    gateway.loops = 0;
    gateway.shard.auth.flapping.out_ms = 300'000;
}

// A lane has two threads, and the gateway loops need processors too.
std::uint32_t lanes_for(unsigned processors) { return std::clamp(processors / 2, 1U, 16U); }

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

node::DiskPlan disk_plan_of(const Config& config) {
    std::error_code unknown;
    const std::filesystem::space_info space = std::filesystem::space(config.node.data_dir, unknown);
    node::DiskPlan plan = config.node.disk_plan;
    plan.disk_bytes = unknown ? 0 : space.capacity;
    plan.kept_bytes = config.node.log.bytes_max + config.node.disk_reserve_bytes;
    plan.founding_sets = config.node.sets;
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
