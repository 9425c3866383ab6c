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
void blend_share(std::uint32_t& permille, double share) {
    permille = (permille + static_cast<std::uint32_t>(share * 1000)) / 2;
}

}  // namespace

void LaneMeter::on_frame(NodeId from, wire::Frame& frame) {
    const GroupId set = set_of(frame);
    const auto began = Steady::now();
    lane_.on_frame(from, frame);
    if (std::as_const(lane_).sets().contains(set)) {
        in_frames_[set] += Steady::now() - began;
    }
}

bool LaneMeter::on_tick() {
    const auto now = Steady::now();
    const Lane::Sets& held = std::as_const(lane_).sets();
    if (now - measured_at_ < std::chrono::seconds(1) || held.empty()) {
        return false;
    }
    const Nanoseconds used = processor_time_of_thread();
    const double busy = part_of_whole(used - std::exchange(processor_time_, used),
                                      now - std::exchange(measured_at_, now));
    std::vector<GroupId> sets;
    Nanoseconds all{0};
    for (const auto& item : held) {
        sets.push_back(item.first);
        all += in_frames_[item.first];
    }
    for (const GroupId set : sets) {
        const double share = busy * part_of_whole(in_frames_[set], all);
        gauges_.change(set, [share](SetGauge& gauge) { blend_share(gauge.lane_permille, share); });
    }
    in_frames_.clear();
    apply_.measure([this, sets](replica::ApplyThread::Spent spent) {
        const auto at = Steady::now();
        const Nanoseconds passed = at - std::exchange(apply_measured_at_, at);
        for (const GroupId set : sets) {
            const double share = part_of_whole(spent[set], passed);
            gauges_.change(set,
                           [share](SetGauge& gauge) { blend_share(gauge.apply_permille, share); });
        }
    });
    return true;
}

}  // namespace causeway::node
