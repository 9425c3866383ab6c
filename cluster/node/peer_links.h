// The links to the other nodes: whom they dial and where, and to which part of the node their
// events go. Core loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cluster/link/links.h"
#include "cluster/members/peer_gate.h"
#include "cluster/node/data_directory.h"
#include "cluster/node/outgoing_frames.h"

namespace causeway::node {

class PeerLinks final : public link::LinkEvents {
public:
    // All arguments must outlive this object.
    PeerLinks(const DataDirectory& data, Core& core, Control& control, OutgoingFrames& outgoing);

    // Effect: listens, and dials the members. It does nothing on a node alone.
    Result<> open(io::Loop& loop);
    // Effect: closes all links without events. On the loop's thread, when it has ended.
    void close() { links_.reset(); }
    // Null: the node runs alone.
    [[nodiscard]] link::Links* links() const { return links_.get(); }

    // Effect: `answer` takes the calls of this method that members make. It replies once, on the
    // core loop.
    using Reply = std::function<void(const Result<std::string>&)>;
    void serve(std::string_view method, std::function<void(const std::string&, Reply)> answer);
    void reply(std::uint64_t connection, const wire::Reply& reply);

    // The control state has changed.
    void on_changed();
    // Effect: the node is also looked for where an operator says it is.
    void look_for(const control::UpdateNode& moved);
    // Call it a few times a second.
    void watch();

    // link::LinkEvents.
    void on_connected(const link::Remote& peer) override;
    void on_disconnected(NodeId peer) override;
    void on_peer_up(const link::Remote& peer) override;
    void on_peer_down(NodeId peer) override { gate_.on_peer_down(peer); }
    void on_unknown(const link::Remote& peer) override;
    void on_frame(NodeId from, std::uint8_t type, SharedBytes body) override;
    void on_call(link::ConnectionId connection, const link::Remote& from, wire::Call call) override;
    void on_reply(NodeId from, wire::Reply reply) override { control_.on_reply(from, reply); }
    void on_refused(std::string_view line) override { data_.note("link: " + std::string(line)); }

private:
    void dial();
    void seek(bool seeking);
    bool rejects_origin(const link::Remote& peer);

    const DataDirectory& data_;
    const NodeOptions& options_;
    Core& core_;
    Control& control_;
    OutgoingFrames& outgoing_;
    PeerGate gate_;
    std::unique_ptr<link::Links> links_;
    std::map<std::string, std::function<void(const std::string&, Reply)>, std::less<>> served_;
    std::map<NodeId, link::Place> moved_to_;  // addresses that operators gave to this node
    bool seeking_ = false;                    // no peer is found: the seeds are asked, too
    MonoMs linked_at_ = 0;                    // when a link was last open
    MonoMs led_at_ = 0;                       // when the control group last had a known leader
};

}  // namespace causeway::node
