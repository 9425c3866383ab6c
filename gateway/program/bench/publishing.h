// Decides when a worker's publishers send: in closed loop, when an acknowledgement comes or the
// socket can be written; in open loop, when the schedule says. Worker's loop.
#pragma once

#include <cstdint>
#include <deque>

#include "core/base/bytes.h"
#include "core/io/loop.h"
#include "core/io/precise_timer.h"
#include "gateway/program/bench/client.h"
#include "gateway/program/bench/outcome.h"
#include "gateway/program/bench/plan.h"
#include "gateway/program/bench/publisher.h"
#include "gateway/program/bench/schedule.h"

namespace causeway::bench {

class Publishing {
public:
    // The loop, the plan, the outcome and each added client must outlive this object.
    Publishing(io::Loop& loop, const Plan& plan, std::uint32_t process, Outcome& outcome);

    // Effect: the client is a publisher. Returns its index.
    std::uint32_t add(Client& client);
    [[nodiscard]] Publisher& operator[](std::uint32_t index) { return publishers_[index]; }

    // Effect: sets the window, and publishes from `start_ns` on.
    void begin(std::uint64_t start_ns);
    void end_at(std::uint64_t end_ns) { window_.end_ns = end_ns; }
    // Effect: that publisher sends what it may now.
    void pump(std::uint32_t publisher, std::uint64_t now_ns);
    // Effect: stops, once the window is over and all that was due in it is sent.
    void end_if_due();
    // Effect: stops at once, and counts what was not sent or not answered.
    void give_up();

    // The window is empty until begin().
    [[nodiscard]] const Window& window() const { return window_; }
    [[nodiscard]] bool running() const { return running_; }

private:
    void publish_due();
    void pump_planned(std::uint32_t index, std::uint64_t now_ns);
    void pump_closed_loop(std::uint32_t index, std::uint64_t now_ns);
    void count_unsent(std::uint64_t now_ns);

    const Plan& plan_;
    std::uint32_t process_;
    Outcome& outcome_;
    SharedBytes filler_;
    std::deque<Publisher> publishers_;
    io::PreciseTimer due_timer_;
    Window window_;
    Schedule schedule_;
    std::uint64_t planned_ = 0;  // Messages of the schedule that were due at the last look.
    std::uint64_t nap_ns_ = 0;   // Until the next look, at least.
    bool running_ = false;
};

}  // namespace causeway::bench
