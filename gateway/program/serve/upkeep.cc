#include "gateway/program/serve/upkeep.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "core/crypto/crypto.h"
#include "core/io/thread_name.h"
#include "core/io/timer.h"
#include "gateway/admin/rulewatch/backfill_api.h"
#include "gateway/admin/usage/usage_api.h"
#include "gateway/streams/jobs/keeper.h"
#include "rules/engine/fingerprint.h"

namespace causeway::root {

class Upkeep::Worker final : public SubmitterEvents {
public:
    Worker(node::Node& node, const Config& config, const router::RulesRouter& rules)
        : node_(node),
          rules_(rules),
          router_(config.node.name, crypto::random_number(), config.rules.limits),
          link_(node.link(loop_, *this)),
          sets_(*link_, [this] { return loop_.now_ms(); }),
          client_(sets_),
          keeper_(client_,
                  {std::bind_front(&Worker::leads, this), std::bind_front(&Worker::rule_of, this),
                   config.gateway.shard.limits.packet_bytes_max}),
          timer_(loop_, [this] { sets_.on_timer(); }),
          hook_(loop_.at_turn_end([this] { end_turn(); })) {
        router_.set_features(rules.features_of());
        link_->records()->watch(
            [this](GroupId set, const auto& keys) { keeper_.on_changed(set, keys); });
        node.watch_queues(loop_, client_.news.waiters(),
                          [this](const auto& names) { client_.news.wake(names); });
        thread_ = std::thread([this] {
            io::name_thread("upkeep");
            loop_.run();
        });
    }

    // These two are for the admin loop.
    void on_rules() {
        loop_.post([this] { keeper_.on_rules(); });
    }
    void stop() {
        loop_.stop();
        thread_.join();
    }

    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override {
        sets_.on_result(tag, code, detail);
    }
    void on_result_lost(const CommandTag& tag, bool sent) override {
        sets_.on_result_lost(tag, sent);
    }
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override { sets_.on_room(); }
    void on_home_lost(GroupId) override { sets_.on_room(); }

private:
    [[nodiscard]] bool leads(GroupId set) const { return link_->leader_of(set) == node_.self(); }

    upkeep::Rule rule_of(const streaming::cursor::Job& job) {
        router::RulesRouter::Set active = rules_.active();
        const auto found = rules::find_enabled(active.get(), job.backfill.rule);
        if (!found || found->fingerprint != job.version) {
            return {};
        }
        return [this, set = std::move(active), rule = found->index](
                   const Publish& message, SetMs at, std::string& outputs) {
            return router_.route_alone(set, rule, message, at, outputs);
        };
    }

    void end_turn() {
        link_->flush();
        if (const MonoMs at = sets_.deadline(); at != 0) {
            timer_.start(at - std::min(at, loop_.now_ms()));
        }
    }

    const node::Node& node_;
    const router::RulesRouter& rules_;
    io::Loop loop_;
    router::LaneRouter router_;
    std::unique_ptr<Submitter> link_;
    SetClient sets_;
    partitions::Client client_;
    upkeep::Keeper keeper_;
    io::Timer timer_;
    io::TurnHook hook_;
    std::thread thread_;
};

Upkeep::Upkeep(const Config& config, const router::RulesRouter& rules)
    : config_(config), rules_(rules) {}
Upkeep::~Upkeep() { stop(); }

void Upkeep::attach(node::Node& node, api::Api* served, api::Routes& routes) {
    if (served == nullptr) {
        start(node);
        return;
    }
    rulewatch::add_backfill_routes(routes, served->streams(), rules_);
    upkeep::JobWatcher& lookout = watcher_.emplace(
        served->streams().calls, [this](GroupId) { return config_.node.core && !worker_; },
        [this, &node](GroupId, const auto& jobs) {
            if (!jobs.empty()) {
                start(node);
            }
        });
    served->submitter().records()->watch(
        [&lookout](GroupId set, const auto& keys) { lookout.on_changed(set, keys); });
}

void Upkeep::keep_quotas(io::Loop& admin, node::Node& node, const registry::Directory& directory,
                         api::Api* served, api::Routes& routes) {
    SetClient* sets = served != nullptr ? &served->streams().sets : nullptr;
    if (sets != nullptr) {
        usage::add_routes(routes, node, directory, *sets);
    }
    if (config_.node.core) {
        quotas_.emplace(admin, node, directory, sets);
    }
}

void Upkeep::start(node::Node& node) {
    if (config_.node.core && !worker_ && !stopped_) {
        worker_ = std::make_unique<Worker>(node, config_, rules_);
    }
}

void Upkeep::on_rules() {
    if (worker_) {
        worker_->on_rules();
    }
}

void Upkeep::stop() {
    if (!std::exchange(stopped_, true) && worker_) {
        worker_->stop();
    }
}

void Upkeep::close() {
    worker_.reset();
    quotas_.reset();
}

}  // namespace causeway::root
