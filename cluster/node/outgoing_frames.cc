#include "cluster/node/outgoing_frames.h"

#include <algorithm>
#include <utility>

#include "cluster/wire/codec.h"

namespace causeway::node {
namespace {

// A link is congested above this many queued bytes, a quarter of the amount that resets it.
constexpr std::size_t kCongestedBytes = 16U << 20;

}  // namespace

OutgoingFrames::OutgoingFrames(io::Loop& core_loop)
    : mailbox_(core_loop, [this](std::vector<EncodedFrames>& all) { write_to_links(all); }) {}

void OutgoingFrames::attach(link::Links& links, const PeerGate& gate) {
    links_ = &links;
    peer_gate_ = &gate;
}

void OutgoingFrames::push(NodeId to, const wire::Frame& frame) {
    std::string bytes;
    wire::append(frame, bytes);
    push_encoded(to, std::move(bytes));
}

void OutgoingFrames::push_encoded(NodeId to, std::string frames) {
    mailbox_bytes_ += frames.size();
    mailbox_.push({to, std::move(frames)});
}

void OutgoingFrames::write_to_links(std::vector<EncodedFrames>& all) {
    // A link keeps large frames where they were written; small ones are cheaper to copy.
    constexpr std::size_t kCopiedBytesMax = 4096;
    for (EncodedFrames& one : all) {
        const std::size_t bytes = one.frames.size();
        if (links_ != nullptr && !peer_gate_->is_untrusted(one.to)) {
            if (bytes > kCopiedBytesMax) {
                const SharedBytes frames = SharedBytes::take(std::move(one.frames));
                links_->send(one.to, absl::MakeConstSpan(&frames, 1));
            } else {
                links_->send(one.to, one.frames);
            }
            update_congestion(one.to);
        }
        mailbox_bytes_ -= bytes;
    }
}

void OutgoingFrames::send(NodeId to, const wire::Frame& frame) {
    if (links_ != nullptr && peer_gate_->may_send_frame(to, frame)) {
        encode_buffer_.clear();
        wire::append(frame, encode_buffer_);
        links_->send(to, encode_buffer_);
        update_congestion(to);
    }
}

void OutgoingFrames::update_congestion(NodeId peer) {
    const bool open = links_->is_open(peer);
    const bool congested = open && links_->queued_bytes(peer) > kCongestedBytes;
    const auto known = congested_by_peer_.find(peer);
    if (known == congested_by_peer_.end() ? !open : open && known->second == congested) {
        return;
    }
    const std::lock_guard lock(mutex_);
    if (open) {
        congested_by_peer_[peer] = congested;
    } else {
        congested_by_peer_.erase(peer);
    }
    congested_link_count_ =
        static_cast<std::size_t>(std::count_if(congested_by_peer_.begin(), congested_by_peer_.end(),
                                               [](const auto& link) { return link.second; }));
}

void OutgoingFrames::update_congested_links() {
    if (congested_link_count_ == 0) {
        return;
    }
    for (const auto& link : std::map(congested_by_peer_)) {  // The loop erases closed links.
        update_congestion(link.first);
    }
}

bool OutgoingFrames::has_capacity(NodeId to) const {
    const std::lock_guard lock(mutex_);
    const auto known = congested_by_peer_.find(to);
    return known != congested_by_peer_.end() && !known->second && mailbox_bytes_ <= kCongestedBytes;
}

bool OutgoingFrames::is_congested() const {
    return congested_link_count_ != 0 || mailbox_bytes_ > kCongestedBytes;
}

}  // namespace causeway::node
