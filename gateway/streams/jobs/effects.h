// What fetched records lead to: messages, or the outputs of one rule. Pure.
#pragma once

#include <cstddef>

#include "core/streaming/query.h"
#include "gateway/streams/jobs/options.h"

namespace causeway::upkeep {

struct Feeding {
    const cursor::Job& job;
    const streaming::Definition& stream;
    const Rule& rule;  // of a backfill
    std::size_t message_bytes_max = 0;
    std::size_t records_max = cursor::kEffectsMax;
};

// The command that moves the cursor over the first of the fetched records. If its `to` is not after
// its `from`, there is nothing to do.
[[nodiscard]] cursor::Advance advance_over(const streaming::Fetched& fetched,
                                           const cursor::Cursor& at, const Feeding& feeding);

}  // namespace causeway::upkeep
