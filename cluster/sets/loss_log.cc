#include "cluster/sets/loss_log.h"

#include <utility>

namespace causeway::node {
namespace {

constexpr MonoMs kBetweenMs = 10'000;

}  // namespace

std::optional<std::string> LossLog::line(MonoMs now) {
    if (losses_.empty() || (said_at_ && now < *said_at_ + kBetweenMs)) {
        return std::nullopt;
    }
    said_at_ = now;
    return rest();
}

std::optional<std::string> LossLog::rest() {
    if (losses_.empty()) {
        return std::nullopt;
    }
    const Losses losses = std::exchange(losses_, {});
    return ("messages lost: " + losses.summary() + " ").append(loss_remedy(losses.largest().cause));
}

}  // namespace causeway::node
