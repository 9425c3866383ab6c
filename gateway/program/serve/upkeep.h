// The background work of a node: the keeper of quotas, the census of devices' certificates, the
// search for the devices of open jobs, the scrub after an erasure, the declared queues, and the
// thread for the jobs on streams, which is made when some set first has one. Admin loop's thread.
#pragma once

#include <memory>
#include <optional>

#include "cluster/node/node.h"
#include "gateway/admin/api/api.h"
#include "gateway/admin/api/devices/listing_finder.h"
#include "gateway/admin/erasure/erasure_api.h"
#include "gateway/admin/usage/certificate_census.h"
#include "gateway/admin/usage/keeper.h"
#include "gateway/admin/usage/node_use.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/rules/declared_queues.h"
#include "gateway/routing/router/rules_router.h"
#include "gateway/shadows/fleet_api.h"
#include "gateway/shadows/open_jobs.h"
#include "gateway/streams/jobs/jobs.h"

namespace causeway::root {

class Upkeep {
public:
    // `config` and `rules` must outlive this object.
    Upkeep(io::Loop& admin, const Config& config, router::RulesRouter& rules);
    ~Upkeep();
    Upkeep(const Upkeep&) = delete;
    Upkeep& operator=(const Upkeep&) = delete;

    // Effect: adds the backfill routes, and watches for the first job through the API's submitter.
    // Without an API the thread starts at once. A node that holds no sets never has the thread.
    void attach(node::Node& node, api::Api* served, api::Routes& routes);
    // Effect: adds the routes of quotas and usage. A node that holds sets gets their keeper, and
    // the census.
    void keep_quotas(io::Loop& admin, node::Node& node, const registry::Directory& directory,
                     api::Api* served, api::Routes& routes, usage::NodeUse::Parts of_node);
    // Effect: this node removes the bytes of erased devices, and its API has the routes for that.
    void serve_erasure(const erasure::Scrubber::Parts& parts, api::Api* served);
    // For the alarms, as usage::Keeper::look() and usage::CertificateCensus::look(). The node in
    // charge also searches for the devices of open jobs.
    [[nodiscard]] alarms::UsageState look_at_usage(bool in_charge);
    [[nodiscard]] std::string metrics() const {
        return (quotas_ ? quotas_->metrics() : "") + (node_use_ ? node_use_->metrics() : "") +
               (census_ ? census_->metrics() : "");
    }
    [[nodiscard]] DeclaredQueues& queues() { return queues_; }
    [[nodiscard]] const DeclaredQueues& queues() const { return queues_; }
    // Another rule set is active.
    void on_rules();
    // Effect: the thread has ended. The next leader goes on with its work.
    void stop();
    // Effect: the node may then be destroyed. Call after it has stopped.
    void close();

private:
    class Worker;

    void start(node::Node& node);

    const Config& config_;
    const router::RulesRouter& rules_;
    DeclaredQueues queues_;
    std::optional<upkeep::JobWatcher> watcher_;
    std::unique_ptr<Worker> worker_;
    std::optional<usage::Keeper> quotas_;
    std::optional<usage::CertificateCensus> census_;
    std::optional<api::ListingFinder> finder_;
    std::optional<api::OpenJobs> open_jobs_;
    const registry::Directory* directory_ = nullptr;
    std::optional<usage::NodeUse> node_use_;
    std::optional<erasure::Scrubber> scrubber_;
    std::optional<erasure::ErasureApi> erasure_;
    bool stopped_ = false;
};

}  // namespace causeway::root
