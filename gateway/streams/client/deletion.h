// Counts what other settings would delete of a stream at once, so that somebody can confirm it
// first. SetClient has the rules for callbacks.
#pragma once

#include <string>
#include <string_view>

#include "gateway/streams/client/calls.h"

namespace causeway::partitions {

struct Deletion {
    streaming::RecordCounts counts{};  // as streaming::TrySettings answers them
    Fault fault{};                     // kUnavailable: a set with a partition has not answered

    [[nodiscard]] bool any() const { return counts.expired + counts.compacted != 0; }
    // Such as "50 records (2100 bytes) of the stream plant".
    [[nodiscard]] std::string text(std::string_view stream) const;
};

// Effect: `done` gets the count. It is called at once if `wanted` keeps all that the stream does.
void count_deletion(Calls& calls, const streaming::Definition& stream,
                    const streaming::Settings& wanted,
                    absl::AnyInvocable<void(const Deletion&)> done);

}  // namespace causeway::partitions
