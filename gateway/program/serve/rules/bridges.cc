#include "gateway/program/serve/rules/bridges.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include <absl/strings/str_cat.h>
#include <spdlog/spdlog.h>

#include "core/crypto/crypto.h"
#include "core/io/thread_name.h"
#include "core/io/timer.h"
#include "gateway/program/serve/rules/bridge_filters.h"
#include "gateway/routing/bridge/incoming.h"
#include "rules/runner/sink_budget.h"

namespace causeway::root {
namespace {

constexpr std::uint64_t kBridgeTickMs = 100;

// By sink. Nothing: its secrets cannot be read now, so it stays as it is.
using WantedBridges = std::map<std::string, std::optional<bridge::IncomingOptions>>;
using BridgeStatuses = std::map<std::string, bridge::IncomingStatus>;

// The runners report the sinks that cannot be made.
WantedBridges wanted_bridges(const rules::RuleSet& set, const rules::SinkReach& reach) {
    WantedBridges wanted;
    rules::SinkBudget budget(reach);
    for (const rules::SinkConfig& sink : set.sinks()) {
        if (!budget.admit(sink) || sink.type != rules::ActionKind::kMqtt) {
            continue;
        }
        const auto resolved = rules::within(reach, sink);
        if (!resolved) {
            continue;
        }
        auto& entry = wanted[sink.id];
        if (auto options = rules::destination_options(*resolved, {})) {
            options->settings.maps["out"].clear();  // They are no reason to connect anew.
            entry = {std::move(*options), sink.retry.initial_ms, sink.retry.max_ms};
        }
    }
    return wanted;
}

}  // namespace

class Bridges::Worker final : public SubmitterEvents {
public:
    explicit Worker(Bridges& of)
        : bridges_(of),
          self_(of.node_->self()),
          link_(of.node_->link(loop_, *this)),
          here_{*link_,
                of.config_->gateway.shard.limits.packet_bytes_max,
                of.config_->gateway.shard.limits.topic_bytes_max,
                of.config_->gateway.shard.limits.topic_levels_max,
                of.features_of_,
                of.recorder_,
                trace::Marker(of.recorder_, crypto::random_number())},
          filters_(of.config_->node.data_dir),
          timer_(loop_, [this] { tick(); }),
          hook_(loop_.at_turn_end([this] { end_turn(); })) {
        timer_.start(kBridgeTickMs, kBridgeTickMs);
        thread_ = std::thread([this] {
            io::name_thread("bridges");
            loop_.run();
            all_.clear();
            loop_.again();
            loop_.turn();  // DISCONNECT goes out.
        });
    }

    // These four are for the admin loop.
    void use(WantedBridges wanted, std::set<std::string> paused) {
        loop_.post([this, wanted = std::move(wanted), paused = std::move(paused)]() mutable {
            paused_ = std::move(paused);
            apply(wanted);
        });
    }
    void retry_now(std::string sink) {
        loop_.post([this, sink = std::move(sink)] {
            if (const auto found = all_.find(sink); found != all_.end()) {
                found->second.incoming->retry_now();
            }
        });
    }
    BridgeStatuses statuses() {
        const std::lock_guard lock(mutex_);
        return shown_;
    }
    void stop() {
        loop_.stop();
        thread_.join();
    }

    void on_result(const CommandTag& tag, ResultCode code, std::string_view /*detail*/) override {
        tell(tag, code);
    }
    void on_result_lost(const CommandTag& tag, bool /*sent*/) override { tell(tag, std::nullopt); }
    void on_outputs(const StreamOutputs& /*outputs*/) override {}
    void on_room() override { loop_.again(); }
    void on_home_lost(GroupId /*home*/) override {}

private:
    struct One {
        bridge::IncomingStatus status;
        std::unique_ptr<bridge::Incoming> incoming;
        std::vector<rules::TopicWay> ways;
        bool has_former = false;
        bool sends = false;  // it has one_connection
    };

    void tell(const CommandTag& tag, std::optional<ResultCode> code) {
        for (auto& [sink, one] : all_) {
            one.incoming->on_result(tag, code);
        }
    }

    void apply(const WantedBridges& wanted) {
        std::erase_if(all_, [&](const auto& one) { return !wanted.contains(one.first); });
        for (const auto& [sink, options] : wanted) {
            const auto found = all_.find(sink);
            if (!options || (found != all_.end() && found->second.incoming->options() == options)) {
                continue;
            }
            One& one = all_[sink];
            if (one.incoming == nullptr) {
                one.status.session = filters_.session(sink);
            }
            one.ways = rules::ways_in(options->destination.settings);
            std::vector<std::string> former = filters_.note(sink, one.ways);
            one.has_former = !former.empty();
            one.sends = options->destination.settings.flag("one_connection");
            one.incoming = std::make_unique<bridge::Incoming>(
                bridge::Incoming::Parts{loop_, here_, one.status,
                                        [](const std::string& line) { spdlog::warn("{}", line); },
                                        one.sends ? bridges_.shared_connection(sink) : nullptr},
                ++made_, *options, std::move(former));
        }
    }

    [[nodiscard]] bool holds(const std::string& sink) const {
        const GroupId set = link_->home(sink);
        return link_->leader_of(set) == self_ && link_->available(set) &&
               link_->elsewhere() == nullptr && !paused_.contains(sink);
    }

    // A sink whose last `in` map is gone connects once more, to unsubscribe.
    void end_turn() {
        for (auto& [sink, one] : all_) {
            one.incoming->step((!one.ways.empty() || one.has_former || one.sends) && holds(sink));
        }
        link_->flush();
    }

    void tick() {
        BridgeStatuses statuses;
        for (auto& [sink, one] : all_) {
            if (one.has_former && one.incoming->former().empty()) {
                one.has_former = false;
                filters_.settle(sink, one.ways);
            }
            filters_.note_session(sink, one.status.session);
            if (!one.ways.empty()) {
                statuses[sink] = one.status;
            }
        }
        loop_.again();
        const std::lock_guard lock(mutex_);
        shown_ = std::move(statuses);
    }

    Bridges& bridges_;
    NodeId self_;
    io::Loop loop_;
    std::unique_ptr<Submitter> link_;
    bridge::Here here_;
    BridgeFilters filters_;
    std::map<std::string, One> all_;
    std::set<std::string> paused_;
    std::uint32_t made_ = 0;
    io::Timer timer_;
    io::TurnHook hook_;
    std::mutex mutex_;  // for shown_
    BridgeStatuses shown_;
    std::thread thread_;
};

Bridges::Bridges() = default;
Bridges::~Bridges() { stop(); }

void Bridges::attach(node::Node& node, const Config& config, shadow::FeaturesOf features_of,
                     trace::Recorder* recorder) {
    node_ = &node;
    config_ = &config;
    features_of_ = std::move(features_of);
    recorder_ = recorder;
}

void Bridges::use(std::shared_ptr<const rules::RuleSet> set, rules::SinkReach reach) {
    set_ = std::move(set);
    reach_ = std::move(reach);
    refresh();
}

void Bridges::refresh() {
    if (!running_ || !set_ || !paused_) {
        return;
    }
    WantedBridges wanted = wanted_bridges(*set_, reach_);
    const auto takes_in = [&](const auto& one) {
        std::error_code unknown;
        const rules::SinkSettings& settings = set_->find_sink(one.first)->settings;
        return !settings.topic_maps("in").empty() || settings.flag("one_connection") ||
               std::filesystem::exists(config_->node.data_dir + BridgeFilters::kFile, unknown);
    };
    if (!worker_ && std::ranges::any_of(wanted, takes_in)) {
        worker_ = std::make_unique<Worker>(*this);
    }
    if (worker_) {
        worker_->use(std::move(wanted), *paused_);
    }
}

void Bridges::pause(std::set<std::string> sinks) {
    paused_ = std::move(sinks);
    refresh();
}

void Bridges::retry_now(const std::string& sink) {
    if (worker_) {
        worker_->retry_now(sink);
    }
}

std::shared_ptr<bridge::SharedConnection> Bridges::shared_connection(const std::string& sink) {
    const std::lock_guard lock(mutex_);
    std::erase_if(shared_, [](const auto& one) { return one.second.expired(); });
    auto shared = shared_[sink].lock();
    if (shared == nullptr) {
        shared_[sink] = shared = std::make_shared<bridge::SharedConnection>();
    }
    return shared;
}

std::unique_ptr<rules::Destination> Bridges::sender_for(const rules::DestinationOptions& options) {
    return bridge::make_sharing(options, shared_connection(options.sink));
}

void Bridges::add_health(std::vector<rules::SinkHealth>& sinks, MonoMs now) const {
    for (const auto& [id, status] : worker_ ? worker_->statuses() : BridgeStatuses()) {
        const auto sink = std::ranges::find(sinks, id, &rules::SinkHealth::sink);
        if (sink == sinks.end()) {
            continue;
        }
        const bridge::IntakeCounts& counts = status.counts;
        sink->incoming = {status.wanted,  status.connected, counts.taken,
                          counts.dropped, counts.returned,  status.sessions_lost};
        const auto ago = [now](MonoMs at) { return now - std::min(now, at); };
        const bool newer = sink->last_error.empty() || (status.failing_since && !sink->failing) ||
                           ago(status.last_error_at) < sink->last_error_ago_ms;
        if (!status.last_error.empty() && newer) {
            sink->last_error = sink->last_public_error = status.last_error;
            sink->last_error_ago_ms = ago(status.last_error_at);
        }
        if (status.failing_since) {
            sink->failing = true;
            sink->failing_for_ms = std::max(sink->failing_for_ms, ago(*status.failing_since));
        }
    }
}

std::string Bridges::metrics() const {
    std::string connected =
        "# HELP causeway_bridge_connected 1 while this node holds the connection by which a bridge "
        "takes messages in. Labels: sink\n"
        "# TYPE causeway_bridge_connected gauge\n";
    std::string failing =
        "# HELP causeway_bridge_failing 1 while a bridge should take messages in at this node, and "
        "some cannot come. Labels: sink\n"
        "# TYPE causeway_bridge_failing gauge\n";
    std::string messages =
        "# HELP causeway_bridge_messages_total Messages from another broker that were taken, "
        "dropped, or returned because they had passed this bridge before. Labels: sink, outcome\n"
        "# TYPE causeway_bridge_messages_total counter\n";
    std::string lost =
        "# HELP causeway_bridge_sessions_lost_total Times that the other broker no longer had the "
        "session by which a bridge takes messages in. Labels: sink\n"
        "# TYPE causeway_bridge_sessions_lost_total counter\n";
    for (const auto& [id, status] : worker_ ? worker_->statuses() : BridgeStatuses()) {
        const std::string label = "{sink=\"" + id + "\"";
        absl::StrAppend(&lost, "causeway_bridge_sessions_lost_total", label, "} ",
                        status.sessions_lost, "\n");
        absl::StrAppend(&connected, "causeway_bridge_connected", label,
                        status.connected ? "} 1\n" : "} 0\n");
        absl::StrAppend(&failing, "causeway_bridge_failing", label,
                        status.failing_since ? "} 1\n" : "} 0\n");
        for (const auto& [outcome, count] :
             {std::pair("taken", status.counts.taken), std::pair("dropped", status.counts.dropped),
              std::pair("returned", status.counts.returned)}) {
            absl::StrAppend(&messages, "causeway_bridge_messages_total", label, ",outcome=\"",
                            outcome, "\"} ", count, "\n");
        }
    }
    return connected + failing + messages + lost;
}

void Bridges::start() {
    running_ = config_ != nullptr && config_->node.core;
    refresh();
}

void Bridges::stop() {
    if (std::exchange(running_, false) && worker_) {
        worker_->stop();
    }
}

void Bridges::close() { worker_.reset(); }

}  // namespace causeway::root
