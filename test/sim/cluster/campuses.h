// The people who run two campuses, and what goes wrong between those. They pair them and switch
// back and forth. In some runs they promote the second by force, whether the first is down or only
// cut off; later they export what that one has acknowledged, and let it follow.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "test/sim/cluster/campus_check.h"
#include "test/sim/cluster/campus_link.h"
#include "test/sim/cluster/population.h"

namespace causeway::sim {

class Campuses {
public:
    Campuses(World& world, Fleet& fleet, Workload workload);
    ~Campuses();

    // `side` is 0, which serves at first, or 1.
    [[nodiscard]] CampusEnd& end(std::size_t side);
    void join(SimCluster& first, SimCluster& second);
    [[nodiscard]] bool forces() const { return force_at_ != 0; }

    // Effect: the second campus starts, and so do all faults.
    void start();
    // Effect: the link is well, and only what is owed is still begun.
    void heal();
    // Empty: one campus serves, the other holds a fresh cut of it, and they have changed roles.
    [[nodiscard]] std::string unfinished() const;

    [[nodiscard]] std::uint64_t generation() const {
        return std::max({std::uint64_t{1}, campus(0).generation, campus(1).generation});
    }
    // That serves, or has done so last.
    [[nodiscard]] SimCluster& serving() const { return *sides_.at(serving_side()); }
    // For a client that connects: mostly that one.
    [[nodiscard]] SimCluster& pick();
    [[nodiscard]] CampusTotals totals() const;

private:
    class End;
    [[nodiscard]] std::size_t serving_side() const;
    [[nodiscard]] const control::Campus& campus(std::size_t side) const {
        return sides_.at(side)->truth().campus;
    }
    [[nodiscard]] bool cannot_follow() const;
    void act();
    void note_generation();
    void ask(std::size_t side, campus::Request request, campus::AnswerCallback answered = nullptr);
    void begin_switch(std::size_t side);
    void force();
    void export_from(std::size_t side);
    void cut_link(TimeUs span);
    void power_failure(std::size_t side, TimeUs span);
    void depose_unawares();

    World& world_;
    Fleet& fleet_;
    CampusTotals totals_;
    CampusCheck check_{world_, totals_};
    CampusLink link_{world_};
    std::array<std::unique_ptr<End>, 2> ends_;
    std::array<SimCluster*, 2> sides_{};
    TimeUs force_at_ = 0;  // 0: never
    TimeUs promotes_until_ = 0;
    std::size_t promoted_ = 0;
    bool paired_ = false;
    bool healed_ = false;
    bool exported_ = false;
    std::uint64_t generation_ = 1;
    std::size_t served_ = 0;               // in that generation
    std::vector<campus::TailPage> pages_;  // of the export under way
    TimeUs asked_at_ = 0;                  // for its next page
};

}  // namespace causeway::sim
