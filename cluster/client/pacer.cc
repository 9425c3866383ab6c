#include "cluster/client/pacer.h"

#include <algorithm>
#include <utility>

#include "core/base/encoding.h"
#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

constexpr std::uint32_t kQuickAnswersPerStep =
    8;  // a window of quick answers widens it by an eighth
// The window is reset after a storm, because in the next one all loops may begin at once.
constexpr MonoMs kWindowLastsMs = 1'000;
constexpr MonoMs kShortestPeriodMs = 30'000;
constexpr MonoMs kShortestMaxMs = 200;
constexpr MonoMs kSlowDisksLastMs = 2'000;

std::uint64_t connection_of(const CommandTag& tag) {
    return std::uint64_t{tag.slot} << 32U | tag.generation;
}

std::uint64_t epoch_of_subscribe(std::string_view command) {
    return ByteReader(command.substr(1)).varint();
}

}  // namespace

bool Pacer::is_paced(std::string_view command) {
    const auto kind = static_cast<CommandKind>(command.front());
    if (kind != CommandKind::kClose) {
        return kind == CommandKind::kOpen || kind == CommandKind::kSubscribe;
    }
    // If the client's next CONNECT passed a DISCONNECT, it would fire the will that this cancels.
    ByteReader fields(command.substr(1));
    Close close;
    return decode(fields, close) &&
           (close.reason == CloseReason::kLost || CAUSEWAY_BUG(kNormalCloseHeld));
}

Pacer::Queue Pacer::queue_of(std::string_view command) {
    const auto kind = static_cast<CommandKind>(command.front());
    if (kind == CommandKind::kClose) {
        return kCloses;
    }
    return kind == CommandKind::kOpen ? kOpens : kSubscribes;
}

std::uint32_t Pacer::first_window() const { return std::min(2 * window_min_, options_.window_max); }

void Pacer::share_among_gateways(std::size_t gateways) {
    const std::size_t share = options_.window_min * kFewGateways / std::max(gateways, kFewGateways);
    window_min_ = std::max(static_cast<std::uint32_t>(share), 1U);
    window_ = empty() ? first_window() : std::max(window_, window_min_);
}

void Pacer::on_slow_disks(MonoMs delay_ms, MonoMs now) {
    const MonoMs windows =
        std::min<MonoMs>(delay_ms / std::max<MonoMs>(options_.slow_ms, 1), options_.window_max);
    disks_.window =
        std::min(window_min_ * static_cast<std::uint32_t>(windows), options_.window_max);
    disks_.until = now + kSlowDisksLastMs;
}

bool Pacer::must_wait(MonoMs now) {
    disks_.window = now < disks_.until ? disks_.window : 0;
    if (empty() && now - needed_at_ >= kWindowLastsMs) {
        window_ = first_window();
    }
    return !empty() || !has_capacity();
}

void Pacer::hold(Held held) {
    const Queue queue = queue_of(held.command);
    bytes_ += held.command.size();
    const auto place = queues_[queue].insert(queues_[queue].end(), std::move(held));
    if (queue != kCloses) {  // A CLOSE is the last command of its connection.
        of_connection_[connection_of(place->tag)] = place;
    }
    if (queue == kSubscribes) {
        of_epoch_[epoch_of_subscribe(place->command)] = place;
    }
}

std::optional<Pacer::Held> Pacer::next() {
    if (empty() || (!has_capacity() && bytes_ <= options_.bytes_max)) {
        return std::nullopt;
    }
    do {
        turn_ = (turn_ + 1) % kQueueCount;
    } while (queues_[turn_].empty());
    return take(queues_[turn_].begin());
}

std::optional<Pacer::Held> Pacer::take_of_connection(const CommandTag& connection) {
    const auto found = of_connection_.find(connection_of(connection));
    return found == of_connection_.end() ? std::nullopt : std::optional(take(found->second));
}

std::optional<Pacer::Held> Pacer::take_of_epoch(std::uint64_t epoch) {
    const auto found = of_epoch_.find(epoch);
    return found == of_epoch_.end() ? std::nullopt : std::optional(take(found->second));
}

Pacer::Held Pacer::take(Position place) {
    Held held = std::move(*place);
    const Queue queue = queue_of(held.command);
    queues_[queue].erase(place);
    bytes_ -= held.command.size();
    if (queue != kCloses) {
        of_connection_.erase(connection_of(held.tag));
    }
    if (queue == kSubscribes) {
        of_epoch_.erase(epoch_of_subscribe(held.command));
    }
    return held;
}

Pacer Pacer::clone_empty() const {
    Pacer other(options_);
    other.window_min_ = window_min_;
    other.window_ = window_;
    other.ended_ = ended_;
    return other;
}

std::vector<Pacer::Held> Pacer::clear() {
    std::vector<Held> all;
    for (std::list<Held>& queue : queues_) {
        while (!queue.empty()) {
            all.push_back(take(queue.begin()));
        }
    }
    sent_at_.clear();
    sent_before_ = 0;
    return all;
}

// A command may wait for the append before its own, so twice the shortest delay is no queue.
// Without that allowance a slow disk or a distant replica would keep the window shut.
MonoMs Pacer::slow_threshold(MonoMs delay_ms, MonoMs now) {
    if (now - period_at_ >= kShortestPeriodMs) {
        period_at_ = now;
        shortest_ms_ = {delay_ms, shortest_ms_[0]};
    }
    shortest_ms_[0] = std::min(shortest_ms_[0], delay_ms);
    return options_.slow_ms + 2 * std::min({shortest_ms_[0], shortest_ms_[1], kShortestMaxMs});
}

void Pacer::answered(MonoMs now) {
    const MonoMs delay_ms = now - sent_at_.front();
    sent_at_.pop_front();
    disks_.window = now < disks_.until ? disks_.window : 0;
    needed_at_ = empty() ? needed_at_ : now;
    const bool slow = delay_ms > slow_threshold(delay_ms, now);
    if (sent_before_ != 0) {
        sent_before_ = std::min(sent_before_ - 1, sent_at_.size());
    } else if (slow && window_ > window_min_) {
        window_ = std::max(window_ / 2, window_min_);
        sent_before_ = sent_at_.size();
        ++slowdowns_;
    } else if (!slow && !empty() && ++quick_answers_ >= kQuickAnswersPerStep) {
        quick_answers_ = 0;
        window_ = std::min(window_ + 1, options_.window_max);
    }
}

void Pacer::add_to(Pacing& sum) const {
    sum.opens += queues_[kOpens].size();
    sum.subscribes += queues_[kSubscribes].size();
    sum.closes += queues_[kCloses].size();
    sum.window += window_;
    sum.slowdowns += slowdowns_;
}

}  // namespace causeway::node
