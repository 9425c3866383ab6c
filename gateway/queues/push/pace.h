// How many requests one endpoint gets at once, and how long it is left alone after failures. Pure.
#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace causeway::push {

class Pace {
public:
    void succeeded(std::uint32_t window_max);
    // Returns the pause before the next request. Without an `outage` it is short and rare, because
    // it may be only some messages that the endpoint refuses, and the others wait behind them.
    [[nodiscard]] MonoMs failed(bool outage);

    [[nodiscard]] std::uint32_t window() const { return window_; }
    [[nodiscard]] bool failing() const { return failures_ != 0; }

private:
    std::uint32_t window_ = 1;
    std::uint64_t failures_ = 0;  // in a row
};

}  // namespace causeway::push
