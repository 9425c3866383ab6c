// Paces a fleet that disconnects at once (docs/decisions/0048-pacing.md). Ending a connection costs
// ten times as much as noting its DISCONNECT. So an entry ends only its first few, and none
// while others wait. Steps end the rest between other commands. Apply thread only.
//
// Invariants:
// - A connection that is noted here ends normally, whatever ends it, and so fires no will.
// - Each is in a WorkItem::Kind::kLeave by the end of its entry.
#pragma once

#include <cstdint>
#include <string>

#include <absl/container/flat_hash_set.h>

#include "core/state/table/context.h"
#include "core/state/table/work.h"

namespace causeway::state {

class Goodbyes {
public:
    static constexpr std::uint32_t kAtOnceMax = 16;

    Goodbyes(const Context& context, WorkList& work) : context_(context), work_(work) {}
    // Call after the work list is loaded.
    void load();

    // Call with each DISCONNECT that may wait. True: it is noted, and steps end its connection.
    bool defers(std::uint64_t epoch);
    // Call when a step takes the epoch out of its work item.
    void forget(std::uint64_t epoch) { epochs_.erase(epoch); }
    [[nodiscard]] bool has(std::uint64_t epoch) const { return epochs_.contains(epoch); }
    void end_entry();

private:
    const Context& context_;
    WorkList& work_;
    absl::flat_hash_set<std::uint64_t> epochs_;  // those of the work items, and of noted_
    std::uint32_t in_entry_ = 0;
    std::string noted_;  // { varint epoch }, of this entry
};

}  // namespace causeway::state
