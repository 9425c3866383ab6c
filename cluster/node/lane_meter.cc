#include "cluster/node/lane_meter.h"

#include <algorithm>
#include <ctime>
#include <utility>
#include <vector>

namespace causeway::node {
namespace {

using Nanoseconds = std::chrono::nanoseconds;

Nanoseconds processor_time_of_thread() {
    timespec used{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return std::chrono::seconds(used.tv_sec) + Nanoseconds(used.tv_nsec);
}

double part_of_whole(Nanoseconds part, Nanoseconds whole) {
    return std::min(1.0, std::chrono::duration<double>(part) / std::max(whole, Nanoseconds(1)));
}

// Updates a moving average in which the last second weighs as much as all before it.
void update_moving_average(std::uint32_t& permille, double share) {
    permille = (permille + static_cast<std::uint32_t>(share * 1000)) / 2;
}

}  // namespace

void LaneLoadMeter::on_frame(NodeId from, wire::Frame& frame) {
    const GroupId set = set_of(frame);
    const auto began = SteadyClock::now();
    lane_.on_frame(from, frame);
    if (std::as_const(lane_).sets().contains(set)) {
        frame_time_by_set_[set] += SteadyClock::now() - began;
    }
}

bool LaneLoadMeter::update_loads_if_due() {
    const auto now = SteadyClock::now();
    const Lane::Sets& held = std::as_const(lane_).sets();
    if (now - loop_measured_at_ < std::chrono::seconds(1) || held.empty()) {
        return false;
    }
    const Nanoseconds used = processor_time_of_thread();
    const double busy = part_of_whole(used - std::exchange(last_cpu_time_, used),
                                      now - std::exchange(loop_measured_at_, now));
    std::vector<GroupId> sets;
    Nanoseconds all{0};
    for (const auto& item : held) {
        sets.push_back(item.first);
        all += frame_time_by_set_[item.first];
    }
    for (const GroupId set : sets) {
        const double share = busy * part_of_whole(frame_time_by_set_[set], all);
        replica_measurements_.update_size_and_load(set, [share](ReplicaSizeAndLoad& measured) {
            update_moving_average(measured.loop_load_permille, share);
        });
    }
    frame_time_by_set_.clear();
    apply_thread_.measure([this, sets](replica::ApplyThread::Spent spent) {
        const auto at = SteadyClock::now();
        const Nanoseconds passed = at - std::exchange(apply_measured_at_, at);
        for (const GroupId set : sets) {
            const double share = part_of_whole(spent[set], passed);
            replica_measurements_.update_size_and_load(set, [share](ReplicaSizeAndLoad& measured) {
                update_moving_average(measured.apply_load_permille, share);
            });
        }
    });
    return true;
}

}  // namespace causeway::node
