// A rule that fails and a sink that refuses, in a simulated run (INV-parking). Each accepted
// message also leaves its token in an outbox that nobody drains. An operator redrives amid the
// faults. Once rule and sink are mended, the sink must have ended exactly one delivery for each
// token.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/message/router.h"
#include "test/sim/cluster/cluster.h"

namespace causeway::sim {

class Mistakes final : public Router {
public:
    static constexpr std::string_view kTokens = "tokens";

    // `others` has all other rules.
    Mistakes(World& world, Router& others) : world_(world), others_(others) {}

    // Effect: the sink and the operator begin. Until then it adds nothing to the other rules.
    void start(SimCluster& cluster);
    void mend() { mended_ = true; }
    // Empty: nothing is parked or owed any more.
    [[nodiscard]] std::string unfinished() const;
    // `tokens` are the items of kTokens. Empty: all is as it should be.
    [[nodiscard]] std::string judge(const std::vector<state::OutboxItem>& tokens) const;
    [[nodiscard]] std::uint64_t parked() const;

    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    std::uint64_t route_again(std::string_view original, std::string_view body, SetMs now,
                              std::string& outputs) override;
    std::uint64_t route_recall(std::string_view recall, SetMs now, std::string& outputs) override {
        return others_.route_recall(recall, now, outputs);
    }
    [[nodiscard]] bool interested(std::string_view topic) const override {
        return others_.interested(topic);
    }

private:
    void run_rule(std::string_view token, std::string& outputs);
    void act();
    void call_sink(SimNode& leader, GroupId set);
    [[nodiscard]] std::vector<state::Statistics> statistics() const;

    World& world_;
    Router& others_;
    SimCluster* cluster_ = nullptr;
    std::uint64_t numbers_ = 0;  // of tokens and jobs
    bool mended_ = false;
    std::set<std::string> delivered_;
};

}  // namespace causeway::sim
