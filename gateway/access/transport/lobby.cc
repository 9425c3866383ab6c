#include "gateway/access/transport/lobby.h"

#include <utility>

namespace causeway::transport {

void Lobby::enter(Guest guest) {
    if (guests_.empty() && lets_in()) {
        let_in(std::move(guest));
        return;
    }
    guest.came_at = clock_.now_ms();
    guest.waited = true;
    guests_.push_back(std::move(guest));
    pace_listeners();
}

void Lobby::set_open(bool open) {
    open_ = open;
    pace_listeners();
    if (open_ && !guests_.empty()) {
        clock_.wake_after(0);
    }
}

bool Lobby::lets_in() const {
    if (!open_ || size_max_ == 0) {
        return open_;
    }
    const std::uint64_t window = host_.core_window();
    return entered_ < kPerTurn && (window == 0 || entered_ < window);
}

void Lobby::let_in(Guest guest) {
    ++entered_;
    host_.let_in(std::move(guest));
}

void Lobby::end_turn() {
    // Who has left counts too: a turn must not close thousands.
    for (unsigned looks = 0; looks < 4 * kPerTurn && !guests_.empty(); ++looks) {
        const MonoMs first_ms = clock_.now_ms() - guests_.front().came_at;
        const bool overdue = first_ms >= patience_ms_;
        if (overdue && host_.has_left(guests_.front())) {
            guests_.pop_front();
            ++gave_up_;
            continue;
        }
        if (!lets_in()) {
            break;
        }
        const bool first = overdue ? ++called_ % kOverdueOneIn == 0 : first_ms < kLongMs;
        const auto next = first ? guests_.begin() : guests_.end() - 1;
        Guest guest = std::move(*next);
        guests_.erase(next);
        // Without TLS, it may have sent a CONNECT and its messages in one go.
        if (guest.tls && host_.has_left(guest)) {
            ++gave_up_;
        } else {
            let_in(std::move(guest));
        }
    }
    entered_ = 0;
    pace_listeners();
    if (!guests_.empty()) {
        constexpr MonoMs kLookAgainMs = 100;
        clock_.wake_after(open_ ? 0 : kLookAgainMs);
    }
}

void Lobby::pace_listeners() {
    const bool listening = size_max_ == 0 ? open_ : guests_.size() < size_max_;
    if (std::exchange(listening_, listening) != listening) {
        host_.set_listening(listening);
    }
}

}  // namespace causeway::transport
