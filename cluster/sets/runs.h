// What the leader makes of a run (core/message/run.h) before it is logged. Deterministic; a lane's
// loop only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "cluster/sets/prefix_sampler.h"
#include "cluster/sets/publish_costs.h"
#include "core/message/router.h"
#include "core/message/run.h"

namespace causeway::node {

// Cuts a run into the commands for the log: with the outputs of the rules, and normally without the
// router's context. That is one command, unless the outputs are large or the messages costly.
class RunRouter {
public:
    // `router`, `costs` and the bytes that `run` views must outlive this object.
    RunRouter(Router& router, const PublishCosts& costs, const CommandHeader& header,
              const PublishRun& run)
        : router_(router), costs_(costs), run_(run), reader_(header, run) {}

    [[nodiscard]] bool done() const { return reader_.rest().empty(); }
    // Evaluates the rules for the next part. Returns how many messages it has; 0: the remaining
    // bytes are no messages. `outputs` is scratch. `prefixes` counts each message.
    std::size_t route_part(SetMs now, std::string& outputs, PrefixSampler* prefixes = nullptr);
    // Appends the command for the part that route_part() has last routed.
    void append_part(std::string& out, bool with_context = false) const;
    [[nodiscard]] std::uint64_t part_cost() const { return part_cost_; }

private:
    Router& router_;
    const PublishCosts& costs_;
    std::uint64_t part_cost_ = 0;
    std::uint64_t topic_cost_ = 0;  // of the last message
    PublishRun run_;
    RunReader reader_;
    CommandHeader header_;
    PublishRun part_;
    std::string routed_;
    std::string tenant_and_member_;  // once a message of the run retains anything
    bool interested_ = false;        // the router is interested in the topic of the last message
};

}  // namespace causeway::node
