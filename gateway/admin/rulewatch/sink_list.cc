#include "gateway/admin/rulewatch/sink_list.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "cluster/control/paused_sinks.h"
#include "core/curl/url.h"
#include "core/queue/parking.h"

namespace causeway::rulewatch {
namespace {

constexpr std::array kSummed = {"backlog",   "backlog_bytes", "in_flight",
                                "delivered", "failed",        "dead_lettered"};
constexpr std::array kLongest = {"oldest_age_s", "failing_for_s", "given_up_percent"};
constexpr std::array kTexts = {"kind", "target", "dead_letter", "problem"};
// From good to bad.
using Grades = std::array<const char*, 3>;
constexpr Grades kStates = {"ok", "failing", "not_configured"};
constexpr Grades kBreakers = {"closed", "half_open", "open"};
// From the least that a node has to do with the connection to the most.
constexpr Grades kIncomingStates = {"idle", "connecting", "connected"};

std::string target_of(const rules::SinkConfig& config) {
    if (const rules::SinkKind* kind = rules::kind_of(config.type)) {
        return kind->target(config.settings);
    }
    if (config.type != rules::ActionKind::kHttp) {
        return config.type == rules::ActionKind::kFile ? config.file.path : "standard output";
    }
    if (config.url.from == rules::SecretText::From::kText) {
        return curl::shown_url(config.url.text);
    }
    const bool variable = config.url.from == rules::SecretText::From::kEnv;
    return (variable ? "the URL in $" : "the URL in ") + config.url.text;
}

void put_health(const rules::SinkHealth& health, std::uint64_t wall_ms, Json& sink) {
    if (health.configured) {
        sink["state"] = health.failing ? "failing" : "ok";
    } else if (!health.problem.empty()) {
        sink["state"] = "not_configured";
    }
    if (health.breaker != rules::BreakerState::kClosed) {
        sink["breaker"] = health.breaker == rules::BreakerState::kOpen ? "open" : "half_open";
    }
    sink["in_flight"] = health.in_flight;
    sink["failed"] = health.failed;
    sink["oldest_age_s"] = health.oldest_age_ms / 1000;
    sink["failing_for_s"] = health.failing_for_ms / 1000;
    sink["given_up_percent"] = health.given_up_percent;
    sink["problem"] = health.problem;
    if (const auto& in = health.incoming) {
        sink["incoming"] = {{"state", kIncomingStates.at(in->connected ? 2
                                                         : in->wanted  ? 1
                                                                       : 0)},
                            {"taken", in->taken},
                            {"dropped", in->dropped},
                            {"returned", in->returned},
                            {"sessions_lost", in->sessions_lost}};
    }
    if (!health.last_error.empty()) {
        sink["last_error"] = {{"at_ms", wall_ms - health.last_error_ago_ms},
                              {"error", health.last_error},
                              {"public_error", health.last_public_error}};
    }
}

void keep_worse(const char* key, const Grades& grades, const Json& part, Json& sink) {
    const char* worst = grades.front();
    for (const char* grade : grades) {
        if (sink[key] == grade || part.value(key, "") == grade) {
            worst = grade;
        }
    }
    sink[key] = worst;
}

void add_incoming(const std::string& node, const Json& part, Json& incoming) {
    constexpr std::uint64_t kNone = 0;
    keep_worse("state", kIncomingStates, part, incoming);
    if (incoming["state"] == part.value("state", "")) {
        incoming["node"] = incoming["state"] == "idle" ? "" : node;
    }
    for (const char* key : {"taken", "dropped", "returned", "sessions_lost"}) {
        incoming[key] = incoming.value(key, kNone) + part.value(key, kNone);
    }
}

void add_part(const std::string& node, const Json& part, Json& sink) {
    constexpr std::uint64_t kNone = 0;
    for (const char* key : kSummed) {
        sink[key] = sink.value(key, kNone) + part.value(key, kNone);
    }
    for (const char* key : kLongest) {
        sink[key] = std::max(sink.value(key, kNone), part.value(key, kNone));
    }
    for (const char* key : kTexts) {
        if (sink.value(key, "").empty()) {
            sink[key] = part.value(key, "");
        }
    }
    keep_worse("state", kStates, part, sink);
    keep_worse("breaker", kBreakers, part, sink);
    if (part.contains("incoming")) {
        add_incoming(node, part["incoming"], sink["incoming"]);
    }
    Json error = part.value("last_error", Json());
    Json& last = sink["last_error"];
    if (error.is_object() && (last.is_null() || last["at_ms"] < error["at_ms"])) {
        last = std::move(error);
        last["node"] = node;
    }
}

// Effect: drops "public_error", which was only for this choice.
void choose_texts(bool for_operator, Json& sink) {
    if (Json& last = sink["last_error"]; last.is_object()) {
        if (!for_operator) {  // A node before version 1.23 has no such text.
            last["error"] = last.value("public_error", "an operator can see why");
        }
        last.erase("public_error");
    }
    const std::string without_path = curl::shown_url(sink.value("target", ""), true);
    if (!for_operator && !without_path.empty()) {
        sink["target"] = without_path;
    }
}

void mark_paused(const std::string& id, std::string_view note, Json& sink) {
    if (!sink.contains("id")) {
        sink["id"] = id;
        add_part("", Json::object(), sink);
    }
    const Json said = api::parse_json(note);
    sink["paused"] = said.is_object() ? said : Json::object();
    if (sink["kind"] == "" && sink["state"] != "not_configured") {
        sink["state"] = "not_configured";
        sink["problem"] =
            "the active rules have no such sink, but its id is still paused; "
            "`causeway sink resume " +
            id + "` ends that";
    } else if (sink["state"] != "not_configured") {
        sink["state"] = "paused";
        sink["failing_for_s"] = 0U;
    }
}

}  // namespace

Json own_sinks(std::span<const rules::SinkConfig> configs,
               std::span<const rules::SinkHealth> healths, std::span<const QueueStatus> outboxes,
               std::uint64_t wall_ms) {
    Json sinks = Json::object();
    for (const rules::SinkConfig& config : configs) {
        sinks[config.id] = {{"kind", rules::name(config.type)},
                            {"target", target_of(config)},
                            {"dead_letter", config.dead_letter}};
    }
    for (const rules::SinkHealth& health : healths) {
        put_health(health, wall_ms, sinks[health.sink]);
    }
    for (const QueueStatus& outbox : outboxes) {
        Json& sink = sinks[outbox.name];
        sink["backlog"] = outbox.messages;
        sink["backlog_bytes"] = outbox.bytes;
        sink["delivered"] = outbox.acknowledged;
        sink["dead_lettered"] = outbox.dead_lettered;
        if (outbox.messages != 0 && !sink.contains("kind")) {
            sink["state"] = "not_configured";
            sink["problem"] =
                "the active rules have no such sink; what it is owed waits until they do";
        }
    }
    return sinks;
}

Json whole_sinks(const std::vector<api::NodeSays>& said, std::span<const GroupId> sets,
                 const control::Documents& documents, bool for_operator) {
    std::map<std::string, Json> sinks;
    std::set<Json> led;
    Json whole{{"sinks", Json::array()},
               {"missing_nodes", Json::array()},
               {"missing_sets", Json::array()}};
    for (const api::NodeSays& node : said) {
        Json part = api::parse_json(node.text.value_or("{}"));
        if (!part.contains("sinks")) {
            whole["missing_nodes"].push_back(node.node);
            continue;
        }
        led.insert(part["leads"].begin(), part["leads"].end());
        for (const auto& one : part["sinks"].items()) {
            Json& sink = sinks[one.key()];
            sink["id"] = one.key();
            add_part(node.node, one.value(), sink);
        }
    }
    for (const std::string& id : control::paused_sinks(documents)) {
        mark_paused(id, control::pause_note(documents, id), sinks[id]);
    }
    for (auto& [id, sink] : sinks) {
        const bool paused = !sink["paused"].is_null();  // so every sink has the member
        if (paused || !sink.value("kind", "").empty() || sink["backlog"] != 0) {
            choose_texts(for_operator, sink);
            sink["parking_queue"] = parking_queue("sink", id);
            whole["sinks"].push_back(std::move(sink));
        }
    }
    for (const GroupId set : sets) {
        if (!led.contains(set.value())) {
            whole["missing_sets"].push_back(set.value());
        }
    }
    return whole;
}

}  // namespace causeway::rulewatch
