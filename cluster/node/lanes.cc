#include "cluster/node/lanes.h"

#include <algorithm>
#include <utility>

#include "cluster/members/admission.h"
#include "core/base/gather.h"

namespace causeway::node {

Lanes::Lanes(DataDirectory& data, Clock& clock, io::Loop& core_loop, GatewayLoops& loops,
             OutgoingFrames& outgoing, const Node::Routers& routers)
    : current_sets_(data.options().sets, data.options().lanes),
      core_loop_(core_loop),
      outgoing_frames_(outgoing) {
    const NodeOptions& node = data.options();
    options_.self = node.self;
    options_.uuid = data.identity().id;
    options_.boot = data.identity().boot;
    for (std::uint32_t set = 1; set <= node.sets; ++set) {
        options_.founding_sets.emplace_back(set);
    }
    options_.founding_slots = current_sets_.founding_slots();
    if (const auto saved = read_stored_control_state(data.metadata_files())) {
        current_sets_.update_from(std::make_shared<const control::Model>(saved->model()));
    }
    options_.pick_lane = [this](GroupId set) { return current_sets_.lane_of(set); };
    options_.nodes = std::max<std::size_t>(1, node.members.size());
    options_.lanes = node.lanes;
    const auto send_to_local_set = [this](wire::Frame frame) {
        route_frame_to_set({options_.self, std::move(frame)});
    };
    const LaneDependencies share{data,
                                 clock,
                                 core_loop,
                                 loops,
                                 outgoing,
                                 *this,
                                 current_sets_,
                                 replica_measurements_,
                                 send_to_local_set};
    for (std::size_t lane = 0; lane < options_.lanes; ++lane) {
        lane_hosts_.push_back(std::make_unique<LaneHost>(share, options_, lane, routers()));
    }
}

void Lanes::route_frame_to_set(FrameFromLoop message) {
    if (message.to != options_.self) {
        outgoing_frames_.push(message.to, message.frame);
    } else if (const GroupId set = set_of(message.frame)) {
        host_of(set).post(options_.self, std::move(message.frame));
    }
}

void Lanes::wake_apply_threads() const {
    for (const auto& host : lane_hosts_) {
        host->apply_thread().wake();
    }
}

void Lanes::run_after_applied_state_is_stored(bool skips_parked, io::Task task) {
    const auto one_less = [all = after_all(lane_hosts_.size(), std::move(task))] { all->arrive(); };
    for (const auto& host : lane_hosts_) {
        host->post([&own = *host, &first = *lane_hosts_.front(), skips_parked, one_less](Lane&) {
            replica::ApplyThread& apply = (own.has_threads() ? own : first).apply_thread();
            skips_parked ? apply.run_apart(one_less) : apply.run_there(one_less);
        });
    }
}

void Lanes::to_lane(std::size_t lane, LaneTask task) {
    if (Lane* here = lane_hosts_[lane]->lane_if_on_core_loop()) {
        task(*here);
    } else {
        lane_hosts_[lane]->post(std::move(task));
    }
}

void Lanes::frame_to_lane(std::size_t lane, NodeId from, wire::Frame& frame) {
    if (lane_hosts_[lane]->lane_if_on_core_loop() != nullptr) {
        lane_hosts_[lane]->on_frame(from, frame);
    } else {
        lane_hosts_[lane]->post(from, std::move(frame));
    }
}

void Lanes::to_core(CoreTask task) {
    core_loop_.post([this, task = std::move(task)]() mutable { task(*core_); });
}

}  // namespace causeway::node
