// Gives back the space of segments (docs/decisions/0050). Nothing counts what is erased: a sample
// of a segment's owner rows tells whether it is worth emptying, and emptying looks at all of them.
// So it does not matter how a row went, and a restart loses nothing. Any thread that may wait.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/store/store.h"

namespace causeway::store {

enum class Sweep : std::uint8_t {
    kThrifty,   // copies about as much as it frees, or less
    kThorough,  // copies up to seven times as much
};

struct WastedSegment {
    std::uint64_t segment = 0;
    std::uint64_t live_bytes = 0;  // live_bytes and dead_bytes are estimates
    std::uint64_t dead_bytes = 0;
};

// About how many bytes each set has in all segments. The cost does not grow with their size.
[[nodiscard]] std::map<GroupId, std::uint64_t> sample_live_bytes(Store::Impl& impl);

// The segments that are worth emptying, the cheapest first. Precondition, also of
// empty_segments(): the caller holds Store::Impl::sweep_mutex.
[[nodiscard]] std::vector<WastedSegment> find_wasted_segments(Store::Impl& impl, Sweep sweep);
// Effect: moves the segments' live batches, flushes, and removes the segments. False: some must
// wait for space, for a reader or for a commit, or the store is stopping.
bool empty_segments(Store::Impl& impl, const std::vector<WastedSegment>& wasted);

}  // namespace causeway::store
