#include "cluster/client/batcher.h"

#include <algorithm>

#include "core/base/encoding.h"
#include "core/message/level.h"

namespace causeway::node {

namespace {

// Connections have slots below this number. Other senders, such as the API, use higher ones.
constexpr std::uint32_t kConnectionSlotsMax = 1U << 24U;

// An app's publish over HTTP has the epoch 0, and its caller waits for the answer.
bool is_publish_of_connection(std::string_view command) {
    const auto kind = kind_of_headerless(command);
    const std::size_t epoch_at = kind == CommandKind::kPublish ? 2 : 1;
    return (kind == CommandKind::kPublish || kind == CommandKind::kRun) &&
           ByteReader(command.substr(epoch_at)).varint() != 0;
}

}  // namespace

bool Batcher::may_wait_for_beat(std::string_view command, const CommandTag& tag, MonoMs now) {
    if (options_.beat_ms == 0 || tag.slot >= kConnectionSlotsMax ||
        !is_publish_of_connection(command)) {
        return false;
    }
    last_publish_by_connection_.resize(
        std::max<std::size_t>(last_publish_by_connection_.size(), tag.slot + 1));
    LastPublish& last = last_publish_by_connection_[tag.slot];
    const auto at = static_cast<std::uint32_t>(now);
    const bool is_recent = at - last.published_at_low_bits < options_.frequent_publisher_gap_ms;
    if (!is_recent) {
        count_publish(now);
    }
    // A client whose last publish is still delayed is not waiting for each answer.
    const bool waits = is_batching(now) && (!is_recent || last.batch_number == batch_number_);
    last = {waits ? batch_number_ : 0, at};
    return waits;
}

void Batcher::count_publish(MonoMs now) {
    if (now - rate_window_started_at_ >= kRateWindowMs) {
        rate_window_started_at_ = now;
        publishes_in_window_ = 0;
    }
    if (++publishes_in_window_ >= options_.publishes_to_begin_batching) {
        batching_until_ = rate_window_started_at_ + 2 * kRateWindowMs;
    }
}

bool Batcher::all_unsent_may_wait(const CommandChannel& channel) const {
    const std::size_t unsent = channel.commands.unsent_count();
    return unsent != 0 && unsent == channel.batchable_unsent_count &&
           unsent < options_.commands_max && channel.format_level >= kLevelServedMin &&
           !channel.in_flight_qos0.has_unsent();
}

bool Batcher::delay_until_beat(const CommandChannel& channel, MonoMs now) {
    if (!channel.is_attached || !all_unsent_may_wait(channel)) {
        return false;
    }
    flush_overdue_at_ =
        has_commands_waiting_for_beat() ? flush_overdue_at_ : now + options_.beat_ms + 2;
    return true;
}

bool Batcher::consume_beat_if_due(MonoMs now) {
    if (!has_commands_waiting_for_beat() || now < flush_overdue_at_) {
        return false;
    }
    flush_overdue_at_ = 0;
    batch_number_ += 2;  // The number stays odd, and so is never 0.
    return true;
}

}  // namespace causeway::node
