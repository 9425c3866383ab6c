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
class RunRuleEvaluator {
public:
    // `router`, `costs` and the bytes that `run` views must outlive this object.
    RunRuleEvaluator(Router& router, const PublishCosts& costs, const CommandHeader& header,
                     const PublishRun& run)
        : router_(router), publish_costs_(costs), run_(run), run_reader_(header, run) {}

    [[nodiscard]] bool done() const { return run_reader_.rest().empty(); }
    // Evaluates the rules for the next command's messages. Returns their count; 0: the remaining
    // bytes are no messages. `outputs` is scratch. `prefixes` counts each message.
    std::size_t evaluate_next_subrun(SetMs now, std::string& outputs,
                                     PrefixSampler* prefixes = nullptr);
    void append_subrun_command(std::string& out, bool with_context = false) const;
    [[nodiscard]] std::uint64_t subrun_apply_cost() const { return subrun_apply_cost_; }

private:
    Router& router_;
    const PublishCosts& publish_costs_;
    std::uint64_t subrun_apply_cost_ = 0;
    std::uint64_t last_topic_cost_ = 0;
    PublishRun run_;
    RunReader run_reader_;
    CommandHeader subrun_header_;
    PublishRun subrun_;
    std::string encoded_rule_outputs_;
    std::string retaining_device_key_;
    bool rules_match_last_topic_ = false;
};

}  // namespace causeway::node
