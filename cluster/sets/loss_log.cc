#include "cluster/sets/loss_log.h"

#include <utility>

namespace causeway::node {
namespace {

constexpr MonoMs kLineIntervalMs = 10'000;

}  // namespace

std::optional<std::string> LossLog::take_due_line(MonoMs now) {
    if (unreported_losses_.empty() || (last_line_at_ && now < *last_line_at_ + kLineIntervalMs)) {
        return std::nullopt;
    }
    last_line_at_ = now;
    return take_line();
}

std::optional<std::string> LossLog::take_line() {
    if (unreported_losses_.empty()) {
        return std::nullopt;
    }
    const Losses losses = std::exchange(unreported_losses_, {});
    return ("messages lost: " + losses.summary() + " ").append(loss_remedy(losses.largest().cause));
}

}  // namespace causeway::node
