#include "gateway/queues/push/pace.h"

#include <algorithm>

namespace causeway::push {
namespace {

constexpr std::uint64_t kFailuresBeforePause = 5;
constexpr std::uint64_t kRefusalsBetweenPauses = 64;
constexpr MonoMs kPauseMs = 100;
constexpr MonoMs kPauseMaxMs = 10'000;
constexpr std::uint64_t kDoublingsMax = 16;

}  // namespace

void Pace::succeeded(std::uint32_t window_max) {
    failures_ = 0;
    window_ = std::max(std::min(window_ + 1, window_max), 1U);
}

MonoMs Pace::failed(bool outage) {
    if (++failures_ < kFailuresBeforePause) {
        window_ = std::max(window_ / 2, 1U);
        return 0;
    }
    window_ = 1;
    const std::uint64_t beyond = failures_ - kFailuresBeforePause;
    if (!outage) {
        return beyond % kRefusalsBetweenPauses == 0 ? kPauseMs : 0;
    }
    return std::min(kPauseMs << std::min(beyond, kDoublingsMax), kPauseMaxMs);
}

}  // namespace causeway::push
