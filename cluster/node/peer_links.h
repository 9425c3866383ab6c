// Owns the links to the other nodes. It decides which nodes are dialed at which addresses, and
// routes the links' events to the parts of this node. Core loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "cluster/link/links.h"
#include "cluster/members/peer_gate.h"
#include "cluster/node/data_directory.h"
#include "cluster/node/outgoing_frames.h"

namespace causeway::node {

class PeerLinks final : public link::LinkEvents {
public:
    // All arguments must outlive this object.
    PeerLinks(const DataDirectory& data, Core& core, Control& control, OutgoingFrames& outgoing);

    // Listens, and dials the members. It does nothing on a node alone.
    Result<> open(io::Loop& loop);
    // Closes all links without events. Call it on the loop's thread after the loop has ended.
    void close() { links_.reset(); }
    // Returns the links, or null if the node runs alone.
    [[nodiscard]] link::Links* links() const { return links_.get(); }

    // Has `answer` handle members' calls of this method. It must reply once, on the core loop.
    using Reply = std::function<void(const Result<std::string>&)>;
    using CallHandler = std::function<void(const std::string&, Reply)>;
    void add_call_handler(std::string_view method, CallHandler answer);
    void reply(std::uint64_t connection, const wire::Reply& reply);

    void on_control_state_changed();
    void dial_operator_given_address(const control::UpdateNode& moved);
    // Dials the seeds if no link is open, and ends a cut-off gateway. Call it a few times a second.
    void check_connectivity();

    void on_connected(const link::Remote& peer) override;
    void on_disconnected(NodeId peer) override;
    void on_peer_up(const link::Remote& peer) override;
    void on_peer_down(NodeId peer) override { peer_gate_.on_peer_down(peer); }
    void on_unknown(const link::Remote& peer) override;
    void on_frame(NodeId from, std::uint8_t type, SharedBytes body) override;
    void on_call(link::ConnectionId connection, const link::Remote& from, wire::Call call) override;
    void on_reply(NodeId from, wire::Reply reply) override { control_.on_reply(from, reply); }
    void on_refused(std::string_view line) override {
        data_directory_.log_line("link: " + std::string(line));
    }

private:
    void update_dialed_peers();
    void set_dialing_seeds(bool dialing);
    bool reject_if_restored_from_other_backup(const link::Remote& peer);

    const DataDirectory& data_directory_;
    const NodeOptions& options_;
    Core& core_;
    Control& control_;
    OutgoingFrames& outgoing_frames_;
    PeerGate peer_gate_;
    std::unique_ptr<link::Links> links_;
    std::map<std::string, CallHandler, std::less<>> handler_by_method_;
    std::map<NodeId, link::Place> operator_given_addresses_;
    bool dialing_seeds_ = false;  // no peer is reachable, so seeds are dialed
    MonoMs link_last_open_at_ = 0;
    MonoMs leader_seen_at_ = 0;  // when the control group last had a known leader
};

}  // namespace causeway::node
