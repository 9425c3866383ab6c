// Measures the share that each set has of its lane's two threads. The apply thread times its sets
// itself, with their waits for the store. The CPU time of the lane's loop is divided in proportion
// to the time that each set took for its frames, in which rules run. The lane's loop.
#pragma once

#include <chrono>

#include "cluster/node/replica_measurements.h"
#include "cluster/sets/lane.h"
#include "core/replica/apply_thread.h"

namespace causeway::node {

class LaneLoadMeter {
public:
    // All arguments must outlive the meter, and the meter must outlive the run of `apply`.
    LaneLoadMeter(Lane& lane, replica::ApplyThread& apply, ReplicaMeasurements& measurements)
        : lane_(lane), apply_thread_(apply), replica_measurements_(measurements) {}

    // Calls Lane::on_frame(), and times it.
    void on_frame(NodeId from, wire::Frame& frame);
    // Updates the sets' loads once a second, and returns whether this call has done so.
    bool update_loads_if_due();

private:
    using SteadyClock = std::chrono::steady_clock;

    Lane& lane_;
    replica::ApplyThread& apply_thread_;
    ReplicaMeasurements& replica_measurements_;
    replica::ApplyThread::Spent frame_time_by_set_;
    std::chrono::nanoseconds last_cpu_time_{0};
    SteadyClock::time_point loop_measured_at_ = SteadyClock::now();
    SteadyClock::time_point apply_measured_at_ = loop_measured_at_;  // used on the apply thread
};

}  // namespace causeway::node
