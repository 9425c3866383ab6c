#include "cluster/sets/proposal_delay.h"

#include <algorithm>

namespace causeway::node {

namespace {

// The timers of loops that share a beat differ by about a millisecond.
constexpr MonoMs kGatherMs = 2;
// A larger entry gains nothing by waiting.
constexpr std::size_t kDelayedBytesMax = 64U << 10;

}  // namespace

void ProposalDelay::add_commands(bool batched, Add add) {
    is_batching_ = batched;
    add_within(batched ? std::min(kGatherMs, view_.batching.beat_ms) : 0, add);
}

void ProposalDelay::add_within(MonoMs delay_ms, Add add) {
    const bool delays = delay_ms != 0 && replica_.waiting_bytes() == delayed_bytes_;
    add();
    if (delays) {
        delayed_bytes_ = replica_.waiting_bytes();
        view_.batching.propose_at =
            std::min(view_.batching.propose_at, view_.clock.mono_ms() + delay_ms);
    }
}

bool ProposalDelay::is_delaying() {
    if (delayed_bytes_ != 0 &&
        (view_.batching.propose_at == Batching::kNever || delayed_bytes_ >= kDelayedBytesMax ||
         delayed_bytes_ != replica_.waiting_bytes())) {
        delayed_bytes_ = 0;
    }
    return delayed_bytes_ != 0;
}

}  // namespace causeway::node
