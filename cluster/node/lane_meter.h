// Measures the share that each set has of its lane's two threads. The apply thread times its sets
// itself, with their waits for the store. The CPU time of the lane's loop is divided in proportion
// to the time that each set took for its frames, in which rules run. The lane's loop.
#pragma once

#include <chrono>

#include "cluster/node/set_gauges.h"
#include "cluster/sets/lane.h"
#include "core/replica/apply_thread.h"

namespace causeway::node {

class LaneMeter {
public:
    // All arguments must outlive the meter, and the meter must outlive the run of `apply`.
    LaneMeter(Lane& lane, replica::ApplyThread& apply, SetGauges& gauges)
        : lane_(lane), apply_(apply), gauges_(gauges) {}

    // Effect: calls Lane::on_frame(), and times it.
    void on_frame(NodeId from, wire::Frame& frame);
    // Updates the gauges once a second, and returns whether this call has done so.
    bool on_tick();

private:
    using Steady = std::chrono::steady_clock;

    Lane& lane_;
    replica::ApplyThread& apply_;
    SetGauges& gauges_;
    replica::ApplyThread::Spent in_frames_;
    std::chrono::nanoseconds processor_time_{0};
    Steady::time_point measured_at_ = Steady::now();
    Steady::time_point apply_measured_at_ = measured_at_;  // used on the apply thread
};

}  // namespace causeway::node
