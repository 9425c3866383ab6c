// Rounds at the end of a run, in which the clocks of one node, of most or of all are stepped
// forward or back, while they run or across a restart, and are put right again. The date of every
// set must follow most clocks within a minute, set time must not fall, a step that the nodes see
// must not move it, and a session with a day to live and its message must outlast it all.
#pragma once

#include <cstdint>
#include <map>

#include "test/sim/cluster/cluster.h"
#include "test/sim/cluster/probe.h"

namespace causeway::sim {

class ClockSteps {
public:
    // Precondition: the cluster is healed and settled, and its sets have kLevelOfTwoTimes.
    ClockSteps(SimCluster& cluster, Fleet& fleet);

    // Effect: the world runs until all is judged, or has failed. Only a light run can afford to
    // wait until a gap is beyond doubt.
    void run(bool is_light);

private:
    // Effect: the world runs until `done`, for at most so long. Every clock shows the true time
    // plus its error meanwhile, whatever the rate of its node.
    bool wait(TimeUs at_most, absl::FunctionRef<bool()> done);
    void hold_clocks();
    void round();
    void step(const std::map<SimNode*, std::int64_t>& errors, std::int64_t of_most);
    void step_running(std::int64_t of_most);
    void expect_dates(std::int64_t error_ms);
    [[nodiscard]] DateMs true_date() const { return date_at_zero_ + world_.now() / kMs; }
    // Null: it has no leader.
    [[nodiscard]] node::SetReplica* led(GroupId set) const;
    [[nodiscard]] bool leave_witness();
    void expect_witness();

    SimCluster& cluster_;
    World& world_;
    Fleet& fleet_;
    DateMs date_at_zero_;
    std::map<SimNode*, std::int64_t> errors_ms_;
    std::map<GroupId, SetMs> latest_;    // set times
    std::int64_t error_of_most_ms_ = 0;  // of the majority's clocks, before the step under way
    bool had_gap_ = false;
};

}  // namespace causeway::sim
