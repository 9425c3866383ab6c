// Runs Core and the control group on the core loop. It implements their ports, keeps the control
// state and DATA/level on the disk, and notifies the watchers of the control state.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cluster/node/lanes.h"
#include "cluster/node/peer_links.h"

namespace causeway::node {

class ControlHost final : public NodePorts, public ControlPorts {
public:
    // All arguments must outlive this object.
    ControlHost(DataDirectory& data, Clock& clock, io::Loop& loop, GatewayLoops& loops,
                OutgoingFrames& outgoing, Lanes& lanes);

    OpenResult recover_and_open_links();

    [[nodiscard]] Core& core() { return core_; }
    [[nodiscard]] Control& control() { return control_; }
    [[nodiscard]] PeerLinks& peers() { return peer_links_; }
    // Returns the current control state. A model is immutable, so other threads may read it.
    [[nodiscard]] const SharedModel& model() const { return model_; }
    // Effect: `watcher` gets the control state now, and after every change.
    void watch_model(absl::AnyInvocable<void(const SharedModel&)> watcher);
    // Writes the required format level to DATA/level. Call it a few times a second.
    void update_level_file();

    // These implement NodePorts.
    void append(GroupId group, std::uint64_t seq, wal::Batch batch) override;
    void send(NodeId to, const wire::Frame& frame) override { outgoing_frames_.send(to, frame); }
    [[nodiscard]] bool link_has_room(NodeId to) const override {
        return outgoing_frames_.has_capacity(to);
    }
    void tell_loop(wire::LoopId loop, ToLoop message) override;
    void tell_loops(const ToLoop& message) override { gateway_loops_.send_to_all(message); }
    void queues_ready(std::vector<std::string> queues) override;

    // These implement ControlPorts.
    void save_control(ControlImage image) override;
    void control_changed(const SharedModel& model) override;
    void open_group(GroupId group, bool to_vote) override;
    void measure(NodeReport& report) override;
    void note(const std::string& line) override { data_directory_.log_line(line); }
    void reply(std::uint64_t connection, const wire::Reply& reply) override;

private:
    void on_level_file_written(std::uint32_t level, const Result<>& written);

    DataDirectory& data_directory_;
    io::Loop& core_loop_;
    GatewayLoops& gateway_loops_;
    OutgoingFrames& outgoing_frames_;
    Lanes& lanes_;
    SharedModel model_ = std::make_shared<const control::Model>();
    std::unique_ptr<replica::WalReader> control_log_reader_;
    Core core_;
    Control control_;
    PeerLinks peer_links_;
    std::unique_ptr<io::Timer> save_retry_timer_;
    std::vector<absl::AnyInvocable<void(const SharedModel&)>> model_watchers_;
    bool awaits_level_raise_ = false;
    struct {
        std::uint32_t level_on_disk = 0;
        bool write_in_progress = false;
        bool last_write_failed = false;
    } level_file_;
};

}  // namespace causeway::node
