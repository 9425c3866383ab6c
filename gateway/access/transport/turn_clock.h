// Time for the parts that do their work at the end of a loop's turn. Loop thread.
#pragma once

#include <cstdint>

#include "core/base/time.h"
#include "core/io/loop.h"
#include "core/io/timer.h"

namespace causeway::transport {

class TurnClock {
public:
    virtual ~TurnClock() = default;
    [[nodiscard]] virtual MonoMs now_ms() const = 0;
    // Effect: a turn ends after about `delay_ms` at the latest; 0: without waiting. Any earlier
    // turn may forget the request, so a caller that still waits repeats it at the end of each turn.
    virtual void wake_after(std::uint64_t delay_ms) = 0;
};

class LoopClock final : public TurnClock {
public:
    explicit LoopClock(io::Loop& loop) : loop_(loop), timer_(loop, [&loop] { loop.again(); }) {}

    [[nodiscard]] MonoMs now_ms() const override { return loop_.now_ms(); }
    void wake_after(std::uint64_t delay_ms) override {
        if (delay_ms == 0) {
            loop_.again();
        } else if (const MonoMs due = now_ms() + delay_ms; !timer_.active() || due < due_) {
            due_ = due;
            timer_.start(delay_ms);
        }
    }

private:
    io::Loop& loop_;
    io::Timer timer_;
    MonoMs due_ = 0;
};

}  // namespace causeway::transport
