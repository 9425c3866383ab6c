// The people who run the cluster, while everything goes wrong: they add nodes, drain and remove
// them, replace lost disks, change the rules, move leaderships and ask for more sets. They ask any
// node, as the command line does, and ask again until a job is done.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "test/sim/cluster/faults.h"

namespace causeway::sim {

struct OperatorTotals {
    std::uint64_t answers = 0;
    std::uint64_t repairs = 0;  // to their end
    std::uint64_t drains_undone = 0;
    std::uint64_t transfers = 0;  // that a leader agreed to
    std::uint64_t growths_cancelled = 0;
    std::uint64_t voters_raised = 0;
};

class Operator {
public:
    // Effect: makes the founders.
    Operator(const Surroundings& around, Faults& faults, Faults::Nodes& nodes);

    void start();
    // Effect: no job is begun any more.
    void finish() { finishing_ = true; }
    // Effect: asks for one set more than there are now, until it is there.
    void grow_by_one() { wanted_sets_ = std::max(truth().sets, around_.settings.sets) + 1; }
    [[nodiscard]] bool grows() const {
        return truth().sets < wanted_sets_ || control::is_growing(truth());
    }
    // Effect: asks for that once, unless it is finishing.
    void cancel_growth();
    // Empty, or a job that is not done.
    [[nodiscard]] std::string unfinished() const;
    // Those that were given up too.
    [[nodiscard]] const std::vector<std::unique_ptr<SimNode>>& machines() const {
        return machines_;
    }
    // Whether three nodes that hold sets run, and no other member is missing.
    [[nodiscard]] bool can_outvote_a_clock() const { return !thinned_ && unfinished().empty(); }
    [[nodiscard]] bool waits_for_a_join() const { return !applicants_.empty(); }

    OperatorTotals totals;
    bool waits = false;  // begins no job yet

private:
    enum class Aim : std::uint8_t { kUndo, kRemove, kRepair };
    struct Drain {
        SimNode* node = nullptr;
        Aim aim = Aim::kRemove;
        bool undoing = false;
    };

    void act();
    void begin_job();
    SimNode& make_node(NodeId id, std::string name, control::Roles roles);
    void ask_to_join(SimNode& applicant);
    void begin_drain();
    [[nodiscard]] bool survives_lost_disk() const;
    void go_on_draining(Drain& drain);
    void end_drain(Drain drain);
    void ask_for_sets();
    void change_rules();
    void transfer();
    // `done` is called if the answer is yes.
    void propose(const control::Command& command, Action done = [] {});
    [[nodiscard]] SimNode& any_node() { return *nodes_[world_.random.below(nodes_.size())]; }
    [[nodiscard]] const control::Model& truth() const { return around_.control_check.truth(); }

    Surroundings around_;
    World& world_;
    Faults& faults_;
    Faults::Nodes& nodes_;
    std::vector<std::unique_ptr<SimNode>> machines_;
    std::vector<SimNode*> applicants_;
    std::uint64_t joins_left_;
    std::uint32_t wanted_sets_ = 0;
    std::optional<Drain> drain_;
    std::set<NodeId> drained_;  // ever: a request that was made again may take effect at any time
    bool thinned_ = false;      // the sets may have been left with fewer than three voters
    bool finishing_ = false;
};

}  // namespace causeway::sim
