#include "cluster/sets/loss_log.h"

#include <utility>

namespace causeway::node {

std::optional<std::string> LostMessageLog::take_line_if_due(MonoMs now) {
    constexpr MonoMs kLineIntervalMs = 10'000;
    if (unreported_losses_.empty() || (last_line_at_ && now < *last_line_at_ + kLineIntervalMs)) {
        return std::nullopt;
    }
    last_line_at_ = now;
    return take_line_now();
}

std::optional<std::string> LostMessageLog::take_line_now() {
    if (unreported_losses_.empty()) {
        return std::nullopt;
    }
    const Losses losses = std::exchange(unreported_losses_, {});
    return ("messages lost: " + losses.summary() + " ").append(loss_remedy(losses.largest().cause));
}

}  // namespace causeway::node
