// Whether a gateway loop may give a set more messages (INV-brake). The set's word comes a round
// trip late, so one greedy client could add a whole window of costly messages whenever the brake is
// open. Once a set has braked, the loop therefore keeps a congestion window, as TCP does. Pure.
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
    static constexpr std::size_t kLeastWindow = 16;

    // Messages are taken only while fewer commands than this are unanswered.
    [[nodiscard]] std::size_t window() const { return window_; }

    // Effect: if it holds, releases() is true once when it no longer does.
    [[nodiscard]] bool holds(std::size_t unanswered) const {
        const bool held = shut_ || unanswered >= window_;
        awaited_ = awaited_ || held;
        return held;
    }
    [[nodiscard]] bool releases(std::size_t unanswered) {
        return awaited_ && !shut_ && unanswered < window_ && std::exchange(awaited_, false);
    }

    // Call when the leader is lost. The window stays: all that the loop takes until the next leader
    // serves reaches that one in one burst.
    void lose_leader() {
        shut_ = false;
        set_slow_readers({});
    }
    // Call when the set is given up for now. A client that is held cannot even ping.
    void forget_window() { window_ = kNoWindow; }
    void set(bool shut) {
        shut_ = shut;
        awaited_ = awaited_ || shut;
        if (shut) {
            window_ = window_ == kNoWindow ? kLeastWindow : std::max(window_ / 4, kLeastWindow);
        }
    }

    // The set's part of Submitter::slow_readers().
    [[nodiscard]] const std::string& slow_readers() const { return slow_readers_; }
    void set_slow_readers(std::string_view list) {
        other_readers_ = other_readers_ || list != slow_readers_;
        slow_readers_ = list;
    }
    // It is true once after they have changed.
    [[nodiscard]] bool has_other_readers() { return std::exchange(other_readers_, false); }

    // Call whenever the set is heard. Effect: the window doubles in a round trip, but stays within
    // four times what was lately in use.
    void hear(std::size_t unanswered_before, std::size_t answered, MonoMs now) {
        if (window_ == kNoWindow) {
            return;
        }
        if (now >= forget_at_) {
            forget_at_ = now + kForgetMs;
            in_use_ /= 4;
        }
        in_use_ = std::max(in_use_, unanswered_before);
        window_ = std::min(window_ + (shut_ ? 0 : answered), std::max(4 * in_use_, kLeastWindow));
    }

private:
    static constexpr std::size_t kNoWindow = ~std::size_t{0};
    static constexpr MonoMs kForgetMs = 1'000;

    bool shut_ = false;
    mutable bool awaited_ = false;
    std::size_t window_ = kNoWindow;
    std::size_t in_use_ = 0;
    MonoMs forget_at_ = 0;
    std::string slow_readers_;
    bool other_readers_ = false;
};

}  // namespace causeway::node
