#include "cluster/client/pacer.h"

#include <utility>

#include "core/base/encoding.h"
#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

constexpr std::uint32_t kQuickAnswersPerWindowStep = 8;  // A whole window widens it by an eighth.
// The window is reset after a storm, because in the next one all loops may begin at once.
constexpr MonoMs kWindowResetAfterMs = 1'000;
constexpr MonoMs kShortestDelayPeriodMs = 30'000;
constexpr MonoMs kShortestDelayMsMax = 200;
constexpr MonoMs kSlowDisksLastMs = 2'000;

std::uint64_t connection_of(const CommandTag& tag) {
    return std::uint64_t{tag.slot} << 32U | tag.generation;
}

std::uint64_t epoch_of_subscribe(std::string_view command) {
    return ByteReader(command.substr(1)).varint();
}

}  // namespace

bool ConnectStormPacer::is_paced(std::string_view headerless_command) {
    const auto kind = kind_of_headerless(headerless_command);
    if (kind != CommandKind::kClose) {
        return kind == CommandKind::kOpen || kind == CommandKind::kSubscribe;
    }
    // If the client's next CONNECT passed a DISCONNECT, it would fire the will that this cancels.
    ByteReader fields(headerless_command.substr(1));
    Close close;
    return decode(fields, close) &&
           (close.reason == CloseReason::kLost || CAUSEWAY_BUG(kNormalCloseHeld));
}

ConnectStormPacer::Queue ConnectStormPacer::queue_of(std::string_view command) {
    const auto kind = kind_of_headerless(command);
    if (kind == CommandKind::kClose) {
        return kCloses;
    }
    return kind == CommandKind::kOpen ? kOpens : kSubscribes;
}

std::uint32_t ConnectStormPacer::initial_window() const {
    return std::min(2 * window_min_, options_.window_max);
}

void ConnectStormPacer::scale_window_to_gateway_count(std::size_t gateways) {
    const std::size_t share =
        options_.window_min * kReferenceGatewayCount / std::max(gateways, kReferenceGatewayCount);
    window_min_ = std::max(static_cast<std::uint32_t>(share), 1U);
    in_flight_window_ = empty() ? initial_window() : std::max(in_flight_window_, window_min_);
}

void ConnectStormPacer::on_slow_disks(MonoMs delay_ms, MonoMs now) {
    const MonoMs windows = std::min<MonoMs>(
        delay_ms / std::max<MonoMs>(options_.slow_answer_extra_ms, 1), options_.window_max);
    slow_disk_allowance_.window =
        std::min(window_min_ * static_cast<std::uint32_t>(windows), options_.window_max);
    slow_disk_allowance_.expires_at = now + kSlowDisksLastMs;
}

bool ConnectStormPacer::must_hold_new_command(MonoMs now) {
    slow_disk_allowance_.window =
        now < slow_disk_allowance_.expires_at ? slow_disk_allowance_.window : 0;
    if (empty() && now - window_last_full_at_ >= kWindowResetAfterMs) {
        in_flight_window_ = initial_window();
    }
    return !empty() || !has_capacity();
}

void ConnectStormPacer::hold_command(HeldCommand held) {
    const Queue queue = queue_of(held.command);
    held_bytes_ += held.command.size();
    const auto place = queue_by_kind_[queue].insert(queue_by_kind_[queue].end(), std::move(held));
    if (queue != kCloses) {  // A CLOSE is the last command of its connection.
        command_by_connection_[connection_of(place->tag)] = place;
    }
    if (queue == kSubscribes) {
        subscribe_by_epoch_[epoch_of_subscribe(place->command)] = place;
    }
}

std::optional<ConnectStormPacer::HeldCommand> ConnectStormPacer::take_next_sendable() {
    if (empty() || (!has_capacity() && held_bytes_ <= options_.held_bytes_max)) {
        return std::nullopt;
    }
    do {
        last_dequeued_kind_ = (last_dequeued_kind_ + 1) % kQueueCount;
    } while (queue_by_kind_[last_dequeued_kind_].empty());
    return remove_from_queue(queue_by_kind_[last_dequeued_kind_].begin());
}

std::optional<ConnectStormPacer::HeldCommand> ConnectStormPacer::take_held_command_of_connection(
    const CommandTag& connection) {
    const auto found = command_by_connection_.find(connection_of(connection));
    return found == command_by_connection_.end() ? std::nullopt
                                                 : std::optional(remove_from_queue(found->second));
}

std::optional<ConnectStormPacer::HeldCommand> ConnectStormPacer::take_held_subscribe_of_epoch(
    std::uint64_t epoch) {
    const auto found = subscribe_by_epoch_.find(epoch);
    return found == subscribe_by_epoch_.end() ? std::nullopt
                                              : std::optional(remove_from_queue(found->second));
}

ConnectStormPacer::HeldCommand ConnectStormPacer::remove_from_queue(Position place) {
    HeldCommand held = std::move(*place);
    const Queue queue = queue_of(held.command);
    queue_by_kind_[queue].erase(place);
    held_bytes_ -= held.command.size();
    if (queue != kCloses) {
        command_by_connection_.erase(connection_of(held.tag));
    }
    if (queue == kSubscribes) {
        subscribe_by_epoch_.erase(epoch_of_subscribe(held.command));
    }
    return held;
}

ConnectStormPacer ConnectStormPacer::clone_empty() const {
    ConnectStormPacer other(options_);
    other.window_min_ = window_min_;
    other.in_flight_window_ = in_flight_window_;
    other.pacing_stopped_ = pacing_stopped_;
    return other;
}

std::vector<ConnectStormPacer::HeldCommand> ConnectStormPacer::clear() {
    std::vector<HeldCommand> all;
    for (std::list<HeldCommand>& queue : queue_by_kind_) {
        while (!queue.empty()) {
            all.push_back(remove_from_queue(queue.begin()));
        }
    }
    in_flight_send_times_.clear();
    in_flight_from_before_halving_ = 0;
    return all;
}

// A command may wait for the append before its own, so twice the shortest delay is no queue.
// Without that allowance a slow disk or a distant replica would keep the window shut.
MonoMs ConnectStormPacer::slow_answer_threshold_ms(MonoMs delay_ms, MonoMs now) {
    if (now - delay_period_started_at_ >= kShortestDelayPeriodMs) {
        delay_period_started_at_ = now;
        shortest_delay_ms_ = {delay_ms, shortest_delay_ms_[0]};
    }
    shortest_delay_ms_[0] = std::min(shortest_delay_ms_[0], delay_ms);
    return options_.slow_answer_extra_ms +
           2 * std::min({shortest_delay_ms_[0], shortest_delay_ms_[1], kShortestDelayMsMax});
}

void ConnectStormPacer::on_command_answered(MonoMs now) {
    const MonoMs delay_ms = now - in_flight_send_times_.front();
    in_flight_send_times_.pop_front();
    slow_disk_allowance_.window =
        now < slow_disk_allowance_.expires_at ? slow_disk_allowance_.window : 0;
    window_last_full_at_ = empty() ? window_last_full_at_ : now;
    const bool slow = delay_ms > slow_answer_threshold_ms(delay_ms, now);
    if (in_flight_from_before_halving_ != 0) {
        in_flight_from_before_halving_ =
            std::min(in_flight_from_before_halving_ - 1, in_flight_send_times_.size());
    } else if (slow && in_flight_window_ > window_min_) {
        in_flight_window_ = std::max(in_flight_window_ / 2, window_min_);
        in_flight_from_before_halving_ = in_flight_send_times_.size();
        ++window_halvings_;
    } else if (!slow && !empty() && ++quick_answers_since_widening_ >= kQuickAnswersPerWindowStep) {
        quick_answers_since_widening_ = 0;
        in_flight_window_ = std::min(in_flight_window_ + 1, options_.window_max);
    }
}

void ConnectStormPacer::add_statistics_to(Pacing& sum) const {
    sum.opens += queue_by_kind_[kOpens].size();
    sum.subscribes += queue_by_kind_[kSubscribes].size();
    sum.closes += queue_by_kind_[kCloses].size();
    sum.window += in_flight_window_;
    sum.slowdowns += window_halvings_;
}

}  // namespace causeway::node
