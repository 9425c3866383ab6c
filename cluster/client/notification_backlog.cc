#include "cluster/client/notification_backlog.h"

#include <algorithm>
#include <span>

namespace causeway::node {

std::size_t NotificationBacklog::table_index_of(GroupId set) const {
    std::size_t place = set.value() % kSlots;
    for (std::size_t tried = 0; tried < kSlots; ++tried, place = (place + 1) % kSlots) {
        if (const std::uint32_t there = backlog_by_set_[place].set;
            there == set.value() || there == 0) {
            break;
        }
    }
    return place;
}

NotificationBacklog::SetBacklog* NotificationBacklog::find_or_add_backlog(GroupId set) {
    std::size_t place = set.value() % kSlots;
    for (std::size_t tried = 0; set && tried < kSlots; ++tried, place = (place + 1) % kSlots) {
        SetBacklog& backlog = backlog_by_set_[place];
        if (std::uint32_t there = backlog.set;
            there == 0 && backlog.set.compare_exchange_strong(there, set.value())) {
            std::size_t used = used_table_slots_end_;
            while (used <= place && !used_table_slots_end_.compare_exchange_weak(used, place + 1)) {
            }
        }
        if (backlog.set == set.value()) {
            return &backlog;
        }
    }
    return nullptr;
}

std::size_t NotificationBacklog::bytes_of(const StreamOutputs* outputs) {
    std::size_t sum = sizeof(StreamOutputs);
    if (outputs == nullptr) {
        return sum;
    }
    // Command results do not count, because the loop's window of commands bounds them.
    sum += outputs->deliveries.size() * sizeof(Delivery);
    for (const Message& message : outputs->messages) {
        sum += sizeof(Message) + message.topic.size() + message.body.size();
    }
    return sum;
}

NotificationBacklog::Verdict NotificationBacklog::admit(const NotificationSize& weight,
                                                        wire::Attachment attachment) {
    SetBacklog* found = find_or_add_backlog(weight.set);
    if (found == nullptr) {
        return Verdict::kDrop;
    }
    SetBacklog& backlog = *found;
    wire::Attachment cut = backlog.last_dropped_attachment;
    if (attachment <= cut) {
        return Verdict::kDrop;
    }
    const std::uint32_t idle = checks_without_progress_;
    if (idle >= kChecksUntilLoopAbandoned ||
        backlog.bytes > (idle >= kChecksUntilStalled ? kStalledBytesMax : kBytesMax)) {
        // A leader that was replaced may still send on another thread.
        while (cut < attachment &&
               !backlog.last_dropped_attachment.compare_exchange_weak(cut, attachment)) {
        }
        return Verdict::kCut;
    }
    backlog.bytes += weight.bytes;
    if (weight.is_qos0) {
        backlog.qos0_bytes += weight.bytes;
    }
    return Verdict::kPass;
}

bool NotificationBacklog::on_taken_by_loop(const NotificationSize& weight) {
    SetBacklog& backlog = backlog_by_set_[table_index_of(weight.set)];
    const auto falls_to = [&weight](std::atomic<std::size_t>& bytes, std::size_t mark) {
        const std::size_t before = bytes.fetch_sub(weight.bytes);
        return before > mark && before - weight.bytes <= mark;
    };
    checks_without_progress_.store(0, std::memory_order_relaxed);
    const bool entries_go_on = falls_to(backlog.bytes, kPauseApplyBytes);
    return (weight.is_qos0 && falls_to(backlog.qos0_bytes, kBytesPerLoopTurn)) || entries_go_on;
}

bool NotificationBacklog::check_for_new_stall() {
    const bool waits = std::ranges::any_of(std::span(backlog_by_set_).first(used_table_slots_end_),
                                           [](const SetBacklog& one) { return one.bytes != 0; });
    return waits && ++checks_without_progress_ == kChecksUntilStalled;
}

bool NotificationBacklog::is_loop_lagging() const {
    return std::ranges::any_of(std::span(backlog_by_set_).first(used_table_slots_end_),
                               [](const SetBacklog& one) { return one.bytes > kBytesPerLoopTurn; });
}

std::size_t NotificationBacklog::bytes(GroupId set) const {
    return is_stalled() ? 0 : backlog_by_set_[table_index_of(set)].bytes.load();
}

bool NotificationBacklog::must_pause_qos0(GroupId set) const {
    return !is_stalled() && backlog_by_set_[table_index_of(set)].qos0_bytes > kBytesPerLoopTurn;
}

}  // namespace causeway::node
