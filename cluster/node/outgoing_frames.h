// Carries frames from any thread of a node to its links, which belong to the core loop. Frames are
// encoded where they arise. It also tells those threads which links are full.
#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "cluster/link/links.h"
#include "cluster/members/peer_gate.h"
#include "core/io/mailbox.h"

namespace causeway::node {

class OutgoingFrames {
public:
    explicit OutgoingFrames(io::Loop& core_loop);

    // --- any thread; lost when there is no connection, and in order for one thread --------------
    void push(NodeId to, const wire::Frame& frame);
    void push_encoded(NodeId to, std::string frames);
    [[nodiscard]] bool has_capacity(NodeId to) const;
    // Returns whether some open link, or the mailbox, is congested.
    [[nodiscard]] bool is_congested() const;

    // --- core loop -----------------------------------------------------------------------------
    // `links` and `gate` must outlive this object, or the loop's run.
    void attach(link::Links& links, const PeerGate& gate);
    // Sends the frame directly on the link, without passing through the mailbox.
    void send(NodeId to, const wire::Frame& frame);
    // Records whether the link to the peer is open, and whether it is congested.
    void update_congestion(NodeId peer);
    // Updates the state of all open links while any of them is congested. Call it at each tick.
    void update_congested_links();

private:
    struct EncodedFrames {
        NodeId to;
        std::string frames;
    };

    void write_to_links(std::vector<EncodedFrames>& all);

    link::Links* links_ = nullptr;  // null on a node without a cluster
    const PeerGate* peer_gate_ = nullptr;
    std::string encode_buffer_;
    io::Mailbox<EncodedFrames> mailbox_;
    std::atomic<std::size_t> mailbox_bytes_{0};
    std::atomic<std::size_t> congested_link_count_{0};
    mutable std::mutex mutex_;  // Guards congested_by_peer_, which only the core loop writes.
    std::map<NodeId, bool> congested_by_peer_;  // has an entry for each open link
};

}  // namespace causeway::node
