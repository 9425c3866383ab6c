#include "cluster/sets/proposal_delay.h"

#include <algorithm>

namespace causeway::node {
namespace {

// The timers of loops that share a beat differ by about a millisecond.
constexpr MonoMs kGatherBatchesMs = 2;
// A larger entry gains nothing by waiting.
constexpr std::size_t kDelayedBytesMax = 64U << 10;

}  // namespace

void ProposalDelay::add_commands(bool batched, AppendToEntry add) {
    last_frame_was_batch_ = batched;
    add_with_deadline(batched ? std::min(kGatherBatchesMs, node_view_.batching.beat_ms) : 0, add);
}

void ProposalDelay::add_with_deadline(MonoMs delay_ms, AppendToEntry add) {
    const bool delays = delay_ms != 0 && replica_.waiting_bytes() == delayable_entry_bytes_;
    add();
    if (delays) {
        delayable_entry_bytes_ = replica_.waiting_bytes();
        node_view_.batching.delayed_entries_due_at = std::min(
            node_view_.batching.delayed_entries_due_at, node_view_.clock.mono_ms() + delay_ms);
    }
}

bool ProposalDelay::is_delaying_open_entry() {
    if (delayable_entry_bytes_ != 0 &&
        (node_view_.batching.delayed_entries_due_at == EntryBatching::kNever ||
         delayable_entry_bytes_ >= kDelayedBytesMax ||
         delayable_entry_bytes_ != replica_.waiting_bytes())) {
        delayable_entry_bytes_ = 0;
    }
    return delayable_entry_bytes_ != 0;
}

}  // namespace causeway::node
