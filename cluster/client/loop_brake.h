// Decides whether a gateway loop may give a set more messages (INV-brake). The set's signal comes a
// round trip late, so one client could add a whole window of costly messages whenever the brake is
// released. Once a set has braked, the loop therefore keeps a congestion window, as TCP does. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/time.h"

namespace causeway::node {

class LoopBrake {
public:
    static constexpr std::size_t kWindowMin = 16;

    // Messages are taken only while fewer commands than this are unanswered.
    [[nodiscard]] std::size_t window() const { return window_; }

    // Returns whether messages must wait. If so, take_release() is true once when that ends.
    [[nodiscard]] bool is_holding(std::size_t unanswered) const {
        const bool held = engaged_ || unanswered >= window_;
        release_awaited_ = release_awaited_ || held;
        return held;
    }
    [[nodiscard]] bool take_release(std::size_t unanswered) {
        return release_awaited_ && !engaged_ && unanswered < window_ &&
               std::exchange(release_awaited_, false);
    }

    // Call when the leader is lost. The window stays: all that the loop takes until the next leader
    // serves reaches that one in one burst.
    void on_leader_lost() {
        engaged_ = false;
        set_slow_readers({});
    }
    // Call when the set is given up for now. A client that is held cannot even ping.
    void reset_window() { window_ = kNoWindow; }
    void set_engaged(bool engaged) {
        engaged_ = engaged;
        release_awaited_ = release_awaited_ || engaged;
        if (engaged) {
            window_ = window_ == kNoWindow ? kWindowMin : std::max(window_ / 4, kWindowMin);
        }
    }

    // Returns the set's part of Submitter::slow_readers().
    [[nodiscard]] const std::string& slow_readers() const { return slow_readers_; }
    void set_slow_readers(std::string_view list) {
        readers_changed_ = readers_changed_ || list != slow_readers_;
        slow_readers_ = list;
    }
    // Returns true once after each change of the slow readers.
    [[nodiscard]] bool take_readers_changed() { return std::exchange(readers_changed_, false); }

    // Call for each notification of the set. The window doubles in a round trip, but stays within
    // four times what was lately in use.
    void on_notification(std::size_t unanswered_before, std::size_t answered, MonoMs now) {
        if (window_ == kNoWindow) {
            return;
        }
        if (now >= decay_at_) {
            decay_at_ = now + kDecayMs;
            in_use_ /= 4;
        }
        in_use_ = std::max(in_use_, unanswered_before);
        window_ = std::min(window_ + (engaged_ ? 0 : answered), std::max(4 * in_use_, kWindowMin));
    }

private:
    static constexpr std::size_t kNoWindow = ~std::size_t{0};
    static constexpr MonoMs kDecayMs = 1'000;

    bool engaged_ = false;
    mutable bool release_awaited_ = false;
    std::size_t window_ = kNoWindow;
    std::size_t in_use_ = 0;
    MonoMs decay_at_ = 0;
    std::string slow_readers_;
    bool readers_changed_ = false;
};

}  // namespace causeway::node
