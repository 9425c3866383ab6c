#include "cluster/node/outgoing_frames.h"

#include <algorithm>
#include <utility>

#include "cluster/wire/codec.h"

namespace causeway::node {
namespace {

// A quarter of what resets a link.
constexpr std::size_t kCrowdedBytes = 16U << 20;

}  // namespace

OutgoingFrames::OutgoingFrames(io::Loop& core_loop)
    : mailbox_(core_loop, [this](std::vector<Encoded>& all) { forward(all); }) {}

void OutgoingFrames::attach(link::Links& links, const PeerGate& gate) {
    links_ = &links;
    gate_ = &gate;
}

void OutgoingFrames::push(NodeId to, const wire::Frame& frame) {
    std::string bytes;
    wire::append(frame, bytes);
    push_encoded(to, std::move(bytes));
}

void OutgoingFrames::push_encoded(NodeId to, std::string frames) {
    mailed_bytes_ += frames.size();
    mailbox_.push({to, std::move(frames)});
}

void OutgoingFrames::forward(std::vector<Encoded>& all) {
    // A link keeps large frames where they were written; small ones are cheaper to copy.
    constexpr std::size_t kCopiedBytesMax = 4096;
    for (Encoded& one : all) {
        const std::size_t bytes = one.frames.size();
        if (links_ != nullptr && !gate_->is_stranger(one.to)) {
            if (bytes > kCopiedBytesMax) {
                const SharedBytes frames = SharedBytes::take(std::move(one.frames));
                links_->send(one.to, absl::MakeConstSpan(&frames, 1));
            } else {
                links_->send(one.to, one.frames);
            }
            look_at(one.to);
        }
        mailed_bytes_ -= bytes;
    }
}

void OutgoingFrames::send(NodeId to, const wire::Frame& frame) {
    if (links_ != nullptr && gate_->speaks_to(to, frame)) {
        scratch_.clear();
        wire::append(frame, scratch_);
        links_->send(to, scratch_);
        look_at(to);
    }
}

void OutgoingFrames::look_at(NodeId peer) {
    const bool open = links_->is_open(peer);
    const bool crowded = open && links_->queued_bytes(peer) > kCrowdedBytes;
    const auto known = crowded_.find(peer);
    if (known == crowded_.end() ? !open : open && known->second == crowded) {
        return;
    }
    const std::lock_guard lock(mutex_);
    if (open) {
        crowded_[peer] = crowded;
    } else {
        crowded_.erase(peer);
    }
    crowded_count_ = static_cast<std::size_t>(std::count_if(
        crowded_.begin(), crowded_.end(), [](const auto& link) { return link.second; }));
}

void OutgoingFrames::look_at_crowded() {
    if (crowded_count_ == 0) {
        return;
    }
    for (const auto& link : std::map(crowded_)) {  // a copy: a closed link is taken out
        look_at(link.first);
    }
}

bool OutgoingFrames::has_room(NodeId to) const {
    const std::lock_guard lock(mutex_);
    const auto known = crowded_.find(to);
    return known != crowded_.end() && !known->second && mailed_bytes_ <= kCrowdedBytes;
}

bool OutgoingFrames::crowded() const {
    return crowded_count_ != 0 || mailed_bytes_ > kCrowdedBytes;
}

}  // namespace causeway::node
