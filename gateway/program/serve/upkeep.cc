#include "gateway/program/serve/upkeep.h"

#include <thread>
#include <utility>

#include "core/crypto/crypto.h"
#include "core/io/thread_name.h"
#include "gateway/admin/api/nodes/set_link.h"
#include "gateway/admin/rulewatch/backfill_api.h"
#include "gateway/admin/usage/usage_api.h"
#include "gateway/streams/jobs/keeper.h"
#include "rules/engine/fingerprint.h"

namespace causeway::root {

class Upkeep::Worker {
public:
    Worker(node::Node& node, const Config& config, const router::RulesRouter& rules)
        : node_(node),
          rules_(rules),
          router_(config.node.name, crypto::random_number(), config.rules.limits,
                  {.features_of = rules.features_of()}),
          link_(loop_, node),
          client_(link_.sets()),
          keeper_(client_,
                  {std::bind_front(&Worker::leads, this), std::bind_front(&Worker::rule_of, this),
                   config.gateway.shard.limits.packet_bytes_max}) {
        link_.submitter().records()->watch(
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

private:
    [[nodiscard]] bool leads(GroupId set) const {
        return link_.submitter().leader_of(set) == node_.self();
    }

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

    const node::Node& node_;
    const router::RulesRouter& rules_;
    io::Loop loop_;
    router::LaneRouter router_;
    api::SetLink link_;
    partitions::Client client_;
    upkeep::Keeper keeper_;
    std::thread thread_;
};

Upkeep::Upkeep(io::Loop& admin, const Config& config, router::RulesRouter& rules)
    : config_(config), rules_(rules), queues_(admin, rules, config.api.enabled) {}
Upkeep::~Upkeep() { stop(); }

void Upkeep::attach(node::Node& node, api::Api* served, api::Routes& routes) {
    if (served == nullptr) {
        start(node);
        return;
    }
    queues_.count_with(served->apps());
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
                         api::Api* served, api::Routes& routes, usage::NodeUse::Parts of_node) {
    node_use_.emplace(of_node, directory);
    SetClient* sets = served != nullptr ? &served->streams().sets : nullptr;
    if (sets != nullptr) {
        usage::add_routes(routes, node, directory, *sets, *node_use_);
    }
    if (config_.node.core) {
        quotas_.emplace(admin, node, directory, sets);
        census_.emplace(admin, node, directory, quotas_->sets());
        open_jobs_.emplace(quotas_->sets(), finder_.emplace(admin, directory, quotas_->sets(),
                                                            node.keys(), nullptr));
        directory_ = &directory;
    }
}

void Upkeep::serve_erasure(const erasure::Scrubber::Parts& parts, api::Api* served) {
    scrubber_.emplace(parts);
    if (served != nullptr) {
        erasure_.emplace(erasure::ErasureApi::Parts{parts.node, parts.directory, parts.questions,
                                                    served->streams(), *scrubber_},
                         parts.routes);
    }
}

alarms::UsageState Upkeep::look_at_usage(bool in_charge) {
    if (!quotas_ || !census_ || !open_jobs_) {
        return {};
    }
    const auto catalogue = directory_->shared_catalogue();
    open_jobs_->set_in_charge(in_charge && catalogue != nullptr && !catalogue->products.empty() &&
                              catalogue->level >= api::kLevelOfOpenJobs &&
                              quotas_->sets().submitter.elsewhere() == nullptr);
    alarms::UsageState state = quotas_->look(in_charge);
    state.certificates = census_->look(in_charge);
    return state;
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
    erasure_.reset();
    scrubber_.reset();
    census_.reset();
    quotas_.reset();
}

}  // namespace causeway::root
