// The thread that does the background jobs on streams. It is made when some set first has one.
// Admin loop's thread.
#pragma once

#include <memory>
#include <optional>

#include "cluster/node/node.h"
#include "gateway/admin/api/api.h"
#include "gateway/program/config/config.h"
#include "gateway/routing/router/rules_router.h"
#include "gateway/streams/jobs/jobs.h"

namespace causeway::root {

class Upkeep {
public:
    // Both outlive it.
    Upkeep(const Config& config, const router::RulesRouter& rules);
    ~Upkeep();
    Upkeep(const Upkeep&) = delete;
    Upkeep& operator=(const Upkeep&) = delete;

    // Effect: the API gets the routes of backfills, and its way to the sets tells of the first job.
    // Without an API the thread starts at once, and a node that holds no sets never has one.
    void attach(node::Node& node, api::Api* served, api::Routes& routes);
    // Another rule set is active.
    void on_rules();
    // Effect: the thread has ended. The next leader goes on with its work.
    void stop();
    // Effect: the node may go. After it has stopped.
    void close();

private:
    class Worker;

    void start(node::Node& node);

    const Config& config_;
    const router::RulesRouter& rules_;
    std::optional<upkeep::JobWatcher> watcher_;
    std::unique_ptr<Worker> worker_;
    bool stopped_ = false;
};

}  // namespace causeway::root
