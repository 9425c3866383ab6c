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
    [[nodiscard]] std::size_t window() const { return congestion_window_; }

    // Returns whether messages must wait. If so, take_resume_signal() is true once when that ends.
    [[nodiscard]] bool must_hold_messages(std::size_t unanswered) const {
        const bool held = brake_engaged_ || unanswered >= congestion_window_;
        resume_signal_awaited_ = resume_signal_awaited_ || held;
        return held;
    }
    [[nodiscard]] bool take_resume_signal(std::size_t unanswered) {
        return resume_signal_awaited_ && !brake_engaged_ && unanswered < congestion_window_ &&
               std::exchange(resume_signal_awaited_, false);
    }

    // Call when the leader is lost. The window stays: all that the loop takes until the next leader
    // serves reaches that one in one burst.
    void on_leader_lost() {
        brake_engaged_ = false;
        set_slow_readers({}, {});
    }
    // Lifts the window's limit. Call when the set is unavailable, since a held client cannot ping.
    void reset_window() { congestion_window_ = kUnlimitedWindow; }
    void set_engaged(bool engaged) {
        brake_engaged_ = engaged;
        resume_signal_awaited_ = resume_signal_awaited_ || engaged;
        if (engaged) {
            congestion_window_ = congestion_window_ == kUnlimitedWindow
                                     ? kWindowMin
                                     : std::max(congestion_window_ / 4, kWindowMin);
        }
    }

    // Returns the set's part of Submitter::slow_readers().
    [[nodiscard]] const std::string& slow_readers() const { return slow_readers_; }
    [[nodiscard]] const std::string& wide_filters() const { return wide_filters_; }
    void set_slow_readers(std::string_view list, std::string_view wide_filters) {
        slow_readers_changed_ =
            slow_readers_changed_ || list != slow_readers_ || wide_filters != wide_filters_;
        slow_readers_ = list;
        wide_filters_ = wide_filters;
    }
    [[nodiscard]] bool take_slow_readers_changed() {
        return std::exchange(slow_readers_changed_, false);
    }

    // Call for each notification of the set. The window doubles in a round trip, but stays within
    // four times what was lately in use.
    void on_notification(std::size_t unanswered_before, std::size_t answered, MonoMs now) {
        if (congestion_window_ == kUnlimitedWindow) {
            return;
        }
        if (now >= peak_decays_at_) {
            peak_decays_at_ = now + kPeakDecayMs;
            recent_unanswered_peak_ /= 4;
        }
        recent_unanswered_peak_ = std::max(recent_unanswered_peak_, unanswered_before);
        congestion_window_ = std::min(congestion_window_ + (brake_engaged_ ? 0 : answered),
                                      std::max(4 * recent_unanswered_peak_, kWindowMin));
    }

private:
    static constexpr std::size_t kUnlimitedWindow = ~std::size_t{0};
    static constexpr MonoMs kPeakDecayMs = 1'000;

    bool brake_engaged_ = false;
    mutable bool resume_signal_awaited_ = false;
    std::size_t congestion_window_ = kUnlimitedWindow;
    std::size_t recent_unanswered_peak_ = 0;
    MonoMs peak_decays_at_ = 0;
    std::string slow_readers_;
    std::string wide_filters_;
    bool slow_readers_changed_ = false;
};

}  // namespace causeway::node
