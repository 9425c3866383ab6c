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
    [[nodiscard]] bool has_room(NodeId to) const;
    // Whether some open link is full.
    [[nodiscard]] bool crowded() const;

    // --- core loop -----------------------------------------------------------------------------
    // `links` and `gate` must outlive this object, or the loop's run.
    void attach(link::Links& links, const PeerGate& gate);
    // As push(), but bypasses the mailbox.
    void send(NodeId to, const wire::Frame& frame);
    // Effect: notes how much waits on the link, or that it is closed.
    void look_at(NodeId peer);
    // Calls look_at() for the open links while any of them is full. Call it at each tick.
    void look_at_crowded();

private:
    struct Encoded {
        NodeId to;
        std::string frames;
    };

    void forward(std::vector<Encoded>& all);

    link::Links* links_ = nullptr;  // null: a node alone
    const PeerGate* gate_ = nullptr;
    std::string scratch_;
    io::Mailbox<Encoded> mailbox_;
    std::atomic<std::size_t> mailed_bytes_{0};
    std::atomic<std::size_t> crowded_count_{0};
    mutable std::mutex mutex_;        // Guards crowded_, which only the core loop writes.
    std::map<NodeId, bool> crowded_;  // of the links that are open
};

}  // namespace causeway::node
