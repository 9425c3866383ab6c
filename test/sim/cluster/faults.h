// What goes wrong in the first phase of a run: crashes, cuts, freezes, slow and full disks, damage,
// missing volumes, clocks that jump. Drawn from the world's chance; everything it began is ended by
// heal().
#pragma once

#include <cstdint>
#include <vector>

#include "test/sim/cluster/network.h"
#include "test/sim/cluster/node.h"

namespace causeway::sim {

struct FaultTotals {
    std::uint64_t faults = 0;
    std::uint64_t power_losses = 0;
    std::uint64_t cuts = 0;
    std::uint64_t freezes = 0;
    std::uint64_t transfers = 0;
    std::uint64_t clock_jumps = 0;
    std::uint64_t all_disks_slow = 0;
    std::uint64_t slow_disks_judged = 0;  // runs
    std::uint64_t full_disks = 0;
    std::uint64_t damages = 0;              // a bit of a log
    std::uint64_t crashes_in_transfer = 0;  // of a snapshot, on either side
    std::uint64_t crashes_in_install = 0;   // between the new table and the log that knows of it
    std::uint64_t crashes_in_erasure = 0;
    std::uint64_t programs_put_back = 0;
    std::uint64_t long_outages = 0;
    std::uint64_t majorities_unmounted = 0;  // of the founders
    std::uint64_t batches_lost = 0;          // the last one of a log
    std::uint64_t aimed_at_splits = 0;
    std::uint64_t dozing_gateways = 0;
    std::uint64_t slow_ways_between_sets = 0;
};

class Faults {
public:
    // Those that have a number and are not given up.
    using Nodes = std::vector<SimNode*>;
    Faults(const Surroundings& around, Nodes& nodes);

    // Effect: the node is on the network, and faults befall it too.
    void add(SimNode& node);
    // Effect: from now on one fault after another.
    void start();
    void start_after(TimeUs delay);
    // Effect: no more of them; every node runs, every link and disk is well.
    void heal();
    void put_clocks_right();
    // Effect: some fault befalls this node now, unless all is healed.
    void strike(SimNode& node);
    [[nodiscard]] SimNode& any_node() { return *nodes_[world_.random.below(nodes_.size())]; }
    // Null: it is given up.
    [[nodiscard]] SimNode* find(NodeId id) const;
    // The node that serves the set; null: none.
    [[nodiscard]] SimNode* leader(GroupId set) const;
    // No volume is missing, and no log lacks entries that it had confirmed.
    [[nodiscard]] bool volumes_whole() const;

    FaultTotals totals;

private:
    void next();
    void crash_one();
    void crash_all();
    void cut_some();
    void cut_link();
    void cut_off(const SimNode& node);
    void freeze(SimNode& node);
    void depose_unawares();
    void slow_one_way();
    void transfer();
    void slow_disk();
    void fill_disk(SimNode& node);
    void flicker_disk();
    void damage();
    void long_outage();
    void unmount_founders();
    void lose_last_batch();
    void jump_clock();
    void on_snapshot_step(SimNode& node, SnapshotStep step);
    void restart_later(SimNode& node);
    void restart_after(SimNode& node, TimeUs down);
    // Or the control group.
    [[nodiscard]] GroupId any_set() { return world_.any_of(around_.groups()); }

    Surroundings around_;
    World& world_;
    Network& network_;
    ClusterChecker& checker_;
    Nodes& nodes_;
    const NodeSettings& settings_;
    bool healed_ = false;
    std::uint64_t clock_turns_ = 0;  // the newest choice of a wrong clock counts
};

}  // namespace causeway::sim
