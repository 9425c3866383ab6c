#include "cluster/client/notification_backlog.h"

#include <algorithm>
#include <span>

namespace causeway::node {

std::size_t NotificationBacklog::index_of(GroupId set) const {
    std::size_t place = set.value() % kSlots;
    for (std::size_t tried = 0; tried < kSlots; ++tried, place = (place + 1) % kSlots) {
        if (const std::uint32_t there = streams_[place].set; there == set.value() || there == 0) {
            break;
        }
    }
    return place;
}

NotificationBacklog::Stream* NotificationBacklog::find_or_add(GroupId set) {
    std::size_t place = set.value() % kSlots;
    for (std::size_t tried = 0; set && tried < kSlots; ++tried, place = (place + 1) % kSlots) {
        Stream& stream = streams_[place];
        if (std::uint32_t there = stream.set;
            there == 0 && stream.set.compare_exchange_strong(there, set.value())) {
            std::size_t used = used_;
            while (used <= place && !used_.compare_exchange_weak(used, place + 1)) {
            }
        }
        if (stream.set == set.value()) {
            return &stream;
        }
    }
    return nullptr;
}

std::size_t NotificationBacklog::bytes_of(const StreamOutputs* outputs) {
    std::size_t sum = sizeof(StreamOutputs);
    if (outputs == nullptr) {
        return sum;
    }
    // Results are not weighed: the loop's own window bounds them.
    sum += outputs->deliveries.size() * sizeof(Delivery);
    for (const Message& message : outputs->messages) {
        sum += sizeof(Message) + message.topic.size() + message.body.size();
    }
    return sum;
}

NotificationBacklog::Verdict NotificationBacklog::admit(const Weight& weight,
                                                        wire::Attachment attachment) {
    Stream* found = find_or_add(weight.set);
    if (found == nullptr) {
        return Verdict::kDrop;
    }
    Stream& stream = *found;
    wire::Attachment cut = stream.cut;
    if (attachment <= cut) {
        return Verdict::kDrop;
    }
    const std::uint32_t idle = idle_checks_;
    if (idle >= kGoneChecks ||
        stream.bytes > (idle >= kStalledChecks ? kStalledBytesMax : kBytesMax)) {
        // A leader that was replaced may still send on another thread.
        while (cut < attachment && !stream.cut.compare_exchange_weak(cut, attachment)) {
        }
        return Verdict::kCut;
    }
    stream.bytes += weight.bytes;
    if (weight.unlogged) {
        stream.unlogged_bytes += weight.bytes;
    }
    return Verdict::kPass;
}

bool NotificationBacklog::on_taken(const Weight& weight) {
    Stream& stream = streams_[index_of(weight.set)];
    const auto falls_to = [&weight](std::atomic<std::size_t>& bytes, std::size_t mark) {
        const std::size_t before = bytes.fetch_sub(weight.bytes);
        return before > mark && before - weight.bytes <= mark;
    };
    idle_checks_.store(0, std::memory_order_relaxed);
    const bool entries_go_on = falls_to(stream.bytes, kHoldBytes);
    return (weight.unlogged && falls_to(stream.unlogged_bytes, kTurnBytes)) || entries_go_on;
}

bool NotificationBacklog::check_progress() {
    const bool waits = std::ranges::any_of(std::span(streams_).first(used_),
                                           [](const Stream& one) { return one.bytes != 0; });
    return waits && ++idle_checks_ == kStalledChecks;
}

bool NotificationBacklog::is_behind() const {
    return std::ranges::any_of(std::span(streams_).first(used_),
                               [](const Stream& one) { return one.bytes > kTurnBytes; });
}

std::size_t NotificationBacklog::bytes(GroupId set) const {
    return is_stalled() ? 0 : streams_[index_of(set)].bytes.load();
}

bool NotificationBacklog::unlogged_waits(GroupId set) const {
    return !is_stalled() && streams_[index_of(set)].unlogged_bytes > kTurnBytes;
}

}  // namespace causeway::node
