#include "rules/destination/kafka/kafka.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <absl/strings/ascii.h>

#include "certs/context.h"
#include "core/base/concat.h"
#include "core/io/timer.h"
#include "rules/destination/kafka/link.h"
#include "rules/destination/kafka/shipment.h"

namespace causeway::rules {
namespace {

// A new leader or a new topic takes a moment, which should not show as a failure of the sink.
constexpr unsigned kKafkaTries = 4;
constexpr MonoMs kFirstPauseMs = 100;
// Then the next broker is tried beside one that is silent.
constexpr MonoMs kHeadStartMs = 500;
constexpr MonoMs kRoutesAgeMsMax = 300'000;
constexpr std::size_t kLearnedBrokersMax = 16;
constexpr std::size_t kKnownTopicsMax = 4'096;
// An answer about so many keeps within kafka::kItemsMax, with hundreds of partitions in each.
constexpr std::size_t kAskedTopicsMax = 16;

streaming::Compression compression_named(std::string_view name) {
    using enum streaming::Compression;
    return name == "gzip"     ? kGzip
           : name == "snappy" ? kSnappy
           : name == "lz4"    ? kLz4
           : name == "zstd"   ? kZstd
                              : kNone;
}

KafkaLogin login_of(const DestinationOptions& options) {
    const SinkSettings& settings = options.settings;
    const std::string& sasl = settings.text("sasl");
    return {"causeway-" + options.sink, sasl == "none" ? "" : absl::AsciiStrToUpper(sasl),
            settings.text("user"), settings.text("password")};
}

Result<std::shared_ptr<ssl_ctx_st>> context_of(const DestinationTls& tls) {
    if (!tls.on) {
        return nullptr;
    }
    return certs::make_client_context({.ca = tls.ca_file,
                                       .certificate = tls.cert_file,
                                       .private_key = tls.key_file,
                                       .insecure = !tls.verify});
}

bool is_pending(const DeliveryOutcome& outcome) { return outcome.kind == OutcomeKind::kRetry; }

TrialStep failed_step(std::string name, const DeliveryOutcome& outcome) {
    return {std::move(name), false, concat(outcome.reason, ". ", outcome.detail)};
}

class KafkaProducer final : public Destination {
public:
    explicit KafkaProducer(const DestinationOptions& options)
        : settings_{options.settings.text("topic"),
                    compression_named(options.settings.text("compression"))},
          seeds_(options.settings.list("brokers")),
          login_(login_of(options)),
          tls_(context_of(options.tls)) {
        slices_.start(Deadline::kSliceMs, Deadline::kSliceMs);
    }

    std::vector<DeliveryOutcome> write(std::span<const Record> records,
                                       Deadline& deadline) override {
        std::vector<DeliveryOutcome> outcomes(records.size());
        idle(deadline);
        for (unsigned tries = 1;; ++tries) {
            if (const auto routed = route(records, outcomes, deadline); !routed) {
                std::ranges::replace_if(outcomes, is_pending, routed.error());
                return outcomes;
            }
            KafkaShipment shipment(settings_, routes_, records, outcomes);
            ship(shipment, deadline);
            std::erase_if(routes_.topics,
                          [](const auto& one) { return one.second.error != kafka::Error::kNone; });
            if (std::ranges::none_of(outcomes, is_pending) || !pause(tries, deadline)) {
                return outcomes;
            }
            routes_ = {};
        }
    }

    bool idle(Deadline& /*deadline*/) override {
        loop_.again();
        loop_.turn();
        drop_spent();
        if (loop_.now_ms() >= routes_end_ || routes_.topics.size() > kKnownTopicsMax) {
            routes_ = {};
            routes_end_ = loop_.now_ms() + kRoutesAgeMsMax;
        }
        return true;
    }

    [[nodiscard]] std::vector<std::string> learned_servers() const override { return learned_; }
    void inherit_servers(const std::vector<std::string>& servers) override { learned_ = servers; }

    std::vector<TrialStep> examine(const Record* sample, Deadline& deadline) override {
        std::vector<TrialStep> steps = examine_link(deadline);
        if (steps.back().passed) {
            const std::string name(sample != nullptr ? settings_.topic_of(*sample)
                                                     : settings_.topic);
            steps.push_back(examine_topic(name, sample != nullptr, deadline));
        }
        if (steps.back().passed && sample != nullptr) {
            const DeliveryOutcome outcome = write({sample, 1}, deadline).front();
            steps.push_back(
                outcome.kind != OutcomeKind::kDelivered
                    ? failed_step("record", outcome)
                    : TrialStep{"record", true, concat(sample->id, " is stored, and stays there")});
        }
        return steps;
    }

private:
    template <typename T = void>
    using OrFault = tl::expected<T, DeliveryOutcome>;

    KafkaLink& link_to(const std::string& place) {
        return links_.try_emplace(place, loop_, place, *tls_, login_).first->second;
    }

    // Precondition: no request is under way.
    void drop_spent() {
        std::erase_if(links_, [](const auto& one) { return one.second.spent(); });
    }

    // Effect: waits before the next try. False: there is to be none.
    bool pause(unsigned tries, const Deadline& deadline) {
        const MonoMs until = loop_.now_ms() + (kFirstPauseMs << (tries - 1));
        while (tries < kKafkaTries && loop_.now_ms() < until && !deadline.over()) {
            loop_.turn();
        }
        drop_spent();
        return tries < kKafkaTries && !deadline.over();
    }

    // A link that is ready, to a seed or else to a broker that was learned of. Otherwise the fault
    // of one, and rather of one that could be reached.
    OrFault<KafkaLink*> any_link(const Deadline& deadline) {
        if (!tls_) {
            return tl::unexpected(to_retry("tls: " + tls_.error().message));
        }
        std::vector<std::string> places = seeds_;
        places.insert(places.end(), learned_.begin(), learned_.end());
        std::vector<KafkaLink*> tried;
        const auto failed = [](KafkaLink* link) { return link->session().fault() != nullptr; };
        for (MonoMs next_at = 0; !deadline.over(); loop_.turn()) {
            for (auto& [place, link] : links_) {
                if (link.session().ready()) {
                    return &link;
                }
            }
            if (tried.size() == places.size() && std::ranges::all_of(tried, failed)) {
                break;
            }
            if (tried.size() < places.size() &&
                (loop_.now_ms() >= next_at || failed(tried.back()))) {
                tried.push_back(&link_to(places[tried.size()]));
                next_at = loop_.now_ms() + kHeadStartMs;
            }
        }
        KafkaLink* told = &link_to(seeds_.front());
        for (KafkaLink* link : tried) {
            if (failed(link) && !link->session().fault()->reason.starts_with("connect:")) {
                told = link;
                break;
            }
        }
        told->time_out();
        return tl::unexpected(*told->session().fault());
    }

    OrFault<> look_up(const std::vector<std::string>& names, bool create, Deadline& deadline) {
        const auto link = any_link(deadline);
        if (!link) {
            return tl::unexpected(link.error());
        }
        KafkaSession& session = (*link)->session();
        std::vector<kafka::MetadataRequest::Named> topics;
        topics.reserve(names.size());
        for (const std::string& name : names) {
            topics.push_back({name});
        }
        (*link)->ask(kafka::MetadataRequest{.topics = std::move(topics), .allow_creation = create});
        kafka::MetadataResponse response;
        for (; !session.take(response); loop_.turn()) {
            if ((*link)->throttled()) {
                deadline.renew();
            }
            if (session.fault() != nullptr || deadline.over()) {
                (*link)->time_out();
                return tl::unexpected(*session.fault());
            }
        }
        deadline.renew();
        routes_.learn(names, response);
        note_brokers();
        return {};
    }

    // A broker that has just started may name none, and then the former ones stay.
    void note_brokers() {
        if (routes_.brokers.empty()) {
            return;
        }
        learned_.clear();
        for (const auto& [id, broker] : routes_.brokers) {
            if (std::string place = place_of(broker);
                learned_.size() < kLearnedBrokersMax && std::ranges::count(seeds_, place) == 0) {
                learned_.push_back(std::move(place));
            }
        }
    }

    // Effect: the topics of the pending records are known. Only the sink's own may be created, so
    // that devices cannot fill the cluster with topics.
    OrFault<> route(std::span<const Record> records, std::span<const DeliveryOutcome> outcomes,
                    Deadline& deadline) {
        std::set<std::string_view> missing;
        for (std::size_t i = 0; i < records.size(); ++i) {
            const std::string_view name = settings_.topic_of(records[i]);
            if (is_pending(outcomes[i]) && !routes_.topics.contains(name)) {
                missing.insert(name);
            }
        }
        OrFault<> result;
        if (missing.erase(settings_.topic) != 0) {
            result = look_up({settings_.topic}, true, deadline);
        }
        while (result && !missing.empty()) {
            std::vector<std::string> names;
            for (; !missing.empty() && names.size() < kAskedTopicsMax;
                 missing.erase(missing.begin())) {
                if (const std::string_view name = *missing.begin();
                    streaming::is_stream_name(name)) {
                    names.emplace_back(name);
                } else {
                    routes_.topics[std::string(name)].error = kafka::Error::kInvalidTopic;
                }
            }
            if (!names.empty()) {
                result = look_up(names, false, deadline);
            }
        }
        return result;
    }

    // Effect: every record of the shipment has an outcome. Each broker goes at its own pace.
    void ship(KafkaShipment& shipment, Deadline& deadline) {
        // Two brokers can advertise one address by mistake. They then take turns at its link.
        std::map<const KafkaLink*, std::int32_t> asked_for;
        for (auto leaders = shipment.leaders(); !leaders.empty();) {
            for (const std::int32_t leader : leaders) {
                KafkaLink& link = link_to(place_of(routes_.brokers.at(leader)));
                KafkaSession& session = link.session();
                if (kafka::ProduceResponse response;
                    asked_for[&link] == leader && session.take(response)) {
                    shipment.settle(leader, response, session.produce_version());
                    link.throttle(response.throttle_ms);
                    deadline.renew();
                    loop_.again();
                    continue;
                }
                if (link.throttled()) {
                    deadline.renew();
                }
                if (session.fault() != nullptr || deadline.over()) {
                    link.time_out();
                    shipment.give_up(leader, *session.fault());
                } else if (session.ready() && !link.throttled()) {
                    link.ask(shipment.next_request(leader));
                    asked_for[&link] = leader;
                }
            }
            leaders = shipment.leaders();
            if (!leaders.empty()) {
                loop_.turn();
                deadline.watch(loop_);
            }
        }
    }

    std::vector<TrialStep> examine_link(const Deadline& deadline) {
        const auto link = any_link(deadline);
        const bool secure = !tls_ || *tls_ != nullptr;
        std::vector<TrialStep> steps;
        if (!link && !link.error().reason.starts_with("login:")) {
            const bool of_tls = secure || link.error().reason.starts_with("tls:");
            return {failed_step(of_tls ? "TLS" : "protocol", link.error())};
        }
        if (secure) {
            steps.push_back({"TLS", true, link ? (*link)->tls_text() : "the broker is trusted"});
        }
        const std::string how = login_.mechanism.empty()
                                    ? "the sink has none"
                                    : concat("as ", login_.user, " by ", login_.mechanism);
        steps.push_back(link ? TrialStep{"login", true, how} : failed_step("login", link.error()));
        return steps;
    }

    TrialStep examine_topic(const std::string& name, bool create, Deadline& deadline) {
        for (unsigned tries = 1;; ++tries) {
            if (const auto found = look_up({name}, create && name == settings_.topic, deadline);
                !found) {
                return failed_step("topic", found.error());
            }
            const KafkaTopic& topic = routes_.topics.at(name);
            if (topic.error == kafka::Error::kNone) {
                const std::size_t count = topic.leaders.size();
                std::string said =
                    concat(name, " has ", count, count == 1 ? " partition" : " partitions",
                           ", and the brokers advertise");
                for (const auto& [id, broker] : routes_.brokers) {
                    append_all(said, " ", place_of(broker));
                }
                return {"topic", true, said};
            }
            if (!pause(tries, deadline)) {
                return failed_step("topic", settings_.outcome_for(name, topic.error));
            }
        }
    }

    KafkaSettings settings_;
    std::vector<std::string> seeds_;
    std::vector<std::string> learned_;  // other brokers; they outlast routes_
    KafkaLogin login_;
    Result<std::shared_ptr<ssl_ctx_st>> tls_;  // null: in the clear
    io::Loop loop_;
    io::Timer slices_{loop_, [] {}};          // ends each turn in time for a look at the deadline
    std::map<std::string, KafkaLink> links_;  // by place
    KafkaRoutes routes_;
    MonoMs routes_end_ = 0;
};

}  // namespace

std::unique_ptr<Destination> make_kafka(const DestinationOptions& options) {
    return std::make_unique<KafkaProducer>(options);
}

}  // namespace causeway::rules
