// All lanes of a node, and the mail between them, the gateway loops and the core loop.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "cluster/node/lane_host.h"
#include "cluster/sets/core.h"

namespace causeway::node {

class Lanes final : public LaneMail {
public:
    // All arguments must outlive this object.
    Lanes(DataDirectory& data, Clock& clock, io::Loop& core_loop, GatewayLoops& loops,
          OutgoingFrames& outgoing, const Node::Routers& routers);
    // Makes to_core() deliver its tasks to `core`. Call before the core loop runs.
    void attach(Core& core) { core_ = &core; }

    // --- any thread ----------------------------------------------------------------------------
    // Returns the options as they were when the node started.
    [[nodiscard]] const CoreOptions& options() const { return options_; }
    [[nodiscard]] const std::vector<std::unique_ptr<LaneHost>>& hosts() const {
        return lane_hosts_;
    }
    [[nodiscard]] LaneHost& host_of(GroupId set) const {
        return *lane_hosts_[options_.lane_of(set)];
    }
    [[nodiscard]] LaneHost& host_of(const Lane& lane) const { return *lane_hosts_[lane.index()]; }
    [[nodiscard]] CurrentSets& sets() { return current_sets_; }
    [[nodiscard]] ReplicaMeasurements& measurements() { return replica_measurements_; }
    // Passes a gateway loop's frame to its set's lane, or to the link of another node.
    void route_frame_to_set(FrameFromLoop message);
    // Wakes every apply thread, so that it resumes work that was waiting.
    void wake_apply_threads() const;
    // Effect: `task` runs on an apply thread, once the store has all that the lanes had given to
    // their apply threads.
    void run_after_applied_state_is_stored(bool skips_parked, io::Task task);

    void to_lane(std::size_t lane, LaneTask task) override;
    void frame_to_lane(std::size_t lane, NodeId from, wire::Frame& frame) override;
    void to_core(CoreTask task) override;

private:
    CurrentSets current_sets_;
    ReplicaMeasurements replica_measurements_;
    CoreOptions options_;
    io::Loop& core_loop_;
    OutgoingFrames& outgoing_frames_;
    Core* core_ = nullptr;
    std::vector<std::unique_ptr<LaneHost>> lane_hosts_;
};

}  // namespace causeway::node
