#include "gateway/program/serve/kafka/kafka_loops.h"

#include <absl/strings/str_cat.h>
#include <spdlog/spdlog.h>

#include "core/crypto/crypto.h"
#include "gateway/program/serve/api/listeners_api.h"

namespace causeway::root {
namespace {

kafka::Addresses advertised_addresses(const Config& config,
                                      const std::vector<std::uint16_t>& ports) {
    kafka::Addresses all;
    for (std::size_t i = 0; i < config.listeners.size(); ++i) {
        const ListenerConfig& listener = config.listeners[i];
        if (listener.kafka) {
            const Endpoint at = advertised_endpoint(config, listener, ports[i]);
            spdlog::info("Kafka's clients are told to come to {} (listeners[{}].advertise)",
                         at.text(), i);
            all.push_back({at.host, at.port});
        }
    }
    return all;
}

kafka::DriverOptions kafka_options(const Config& config, const KafkaLoops::Parts& parts) {
    const session::Limits& limits = config.gateway.shard.limits;
    kafka::DriverOptions options;
    options.requests.packet_bytes_max = limits.packet_bytes_max;
    options.login_timeout_ms = MonoMs{limits.connect_timeout_s} * 1000;
    options.idle_timeout_ms = MonoMs{config.kafka_idle_timeout_s} * 1000;
    options.tokens = [&directory = parts.directory] { return directory.shared_tokens(); };
    options.rates = &parts.gateway.rates();
    options.audit = [&log = parts.log](const kafka::Administered& what) {
        return log.append({what.who, what.host, "KAFKA " + what.api, 202, 0, {{"name", what.name}}},
                          [](std::uint64_t) {});
    };
    options.declared = [&rules = parts.rules](std::string_view stream) {
        const auto active = rules.active();
        return active != nullptr && active->find_stream(stream) != nullptr;
    };
    return options;
}

}  // namespace

KafkaLoops::KafkaLoops(const Config& config, const Parts& parts) {
    const kafka::Addresses own = advertised_addresses(config, parts.gateway.ports());
    if (own.empty()) {
        return;
    }
    kafka::Topology alone{config.node.cluster.empty() ? "causeway" : config.node.cluster,
                          parts.node.self()};
    alone.nodes[alone.self] = own;
    alone.id_base = kafka::id_base_of(config.node.campus.name);
    for (const auto& shard : parts.gateway.shards()) {
        drivers_.push_back(std::make_unique<kafka::Driver>(
            shard->loop(), *shard->guest().streams, kafka_options(config, parts),
            identity::Conduct(config.gateway.shard.auth, crypto::random_number()), alone));
        shard->guest().driver = drivers_.back().get();
    }
    const auto hand_out = [this,
                           &shards = parts.gateway.shards()](const kafka::Topology& topology) {
        for (std::size_t i = 0; i < shards.size(); ++i) {
            shards[i]->loop().post(
                [&driver = *drivers_[i], topology] { driver.set_topology(topology); });
        }
    };
    watch_.emplace(parts.loop, parts.node, parts.questions, alone, hand_out);
}

std::string KafkaLoops::metrics() const {
    kafka::DriverStatus sum;
    for (const auto& driver : drivers_) {
        const kafka::DriverStatus one = driver->status();
        sum.requests += one.requests;
        sum.connections += one.connections;
        sum.accepted += one.accepted;
        sum.kept_out += one.kept_out;
        sum.timed_out += one.timed_out;
        sum.token_ended += one.token_ended;
        sum.too_many += one.too_many;
    }
    std::string text;
    const auto head = [&text](const std::string& name, const char* help) {
        absl::StrAppend(&text, "# HELP ", name, " ", help, "\n# TYPE ", name,
                        name.ends_with("_total") ? " counter\n" : " gauge\n");
    };
    const auto add = [&](const char* name, const char* help, std::uint64_t value) {
        head(name, help);
        absl::StrAppend(&text, name, " ", value, "\n");
    };
    const broker::Counters& done = sum.requests;
    add("causeway_kafka_connections", "Open connections of Kafka's clients", sum.connections);
    add("causeway_kafka_accepted_total", "Accepted connections of Kafka's clients", sum.accepted);
    add("causeway_kafka_requests_total", "Requests of Kafka's clients", done.requests);
    add("causeway_kafka_produced_records_total", "Records that Kafka's clients produced",
        done.produced_records);
    add("causeway_kafka_produced_bytes_total",
        "Bytes that Kafka's clients produced, as they are stored", done.produced_bytes);
    add("causeway_kafka_refused_batches_total", "Batches that a Produce request could not append",
        done.refused_batches);
    add("causeway_kafka_fetched_bytes_total",
        "Bytes that Kafka's clients fetched, as they are stored", done.fetched_bytes);
    head("causeway_kafka_closed_total",
         "Connections of Kafka's clients that the hub has closed, where too_many is a quota or a "
         "share of the node, address is a ban or a lockout, and token is one that was revoked or "
         "has expired");
    for (const auto& [reason, value] :
         {std::pair("login", done.logins_refused), std::pair("address", sum.kept_out),
          std::pair("token", sum.token_ended), std::pair("timeout", sum.timed_out),
          std::pair("bad_request", done.bad_requests), std::pair("unanswered", done.unanswered),
          std::pair("slow", done.slow_closed), std::pair("too_many", sum.too_many)}) {
        absl::StrAppend(&text, "causeway_kafka_closed_total{reason=\"", reason, "\"} ", value,
                        "\n");
    }
    return text;
}

}  // namespace causeway::root
