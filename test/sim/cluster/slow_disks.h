// Slow disks in a cluster that is otherwise well (INV-slow-disks): first those of all nodes, then
// that of one leader. One client publishes to every set meanwhile.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>

#include "test/sim/cluster/cluster.h"
#include "test/sim/cluster/probe.h"

namespace causeway::sim {

class SlowDisks {
public:
    SlowDisks(SimCluster& cluster, Fleet& fleet);

    // Precondition: all is healed and has settled. Effect: the world runs, and fails if the cluster
    // does not go on as it should. Afterwards every node runs, and every disk is quick.
    void judge();

private:
    void all_are_slow();
    void one_is_slow();
    void recover_and_lose_a_leader();
    void slow_all(TimeUs sync);

    // Effect: the client takes its next step, and a moment passes.
    void go_on();
    void await(const std::string& what, TimeUs within, absl::FunctionRef<bool()> holds);
    // Effect: the world runs until so many more publishes to each set are acknowledged.
    void await_rounds(std::uint64_t rounds);
    void await_leaders(TimeUs within);
    // Of the sets that have a leader.
    [[nodiscard]] std::map<GroupId, Term> terms() const;
    [[nodiscard]] bool leads_a_set(const SimNode& node) const;
    // Whether every group can lose any one node.
    [[nodiscard]] bool is_redundant() const;

    SimCluster& cluster_;
    World& world_;
    Fleet& fleet_;
    std::vector<std::string> topics_;  // one in each set
    std::unique_ptr<Probe> client_;
    bool publishing_ = false;
    std::uint64_t rounds_ = 0;
    std::uint64_t connections_ = 0;
};

}  // namespace causeway::sim
