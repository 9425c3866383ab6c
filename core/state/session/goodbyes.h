// Paces a fleet that disconnects at once (docs/decisions/0048-pacing.md). Ending a connection costs
// ten times as much as noting its DISCONNECT. So an entry ends only its first few, and none
// while others wait. Steps end the rest between other commands, and so does each new connection,
// so that a steady coming and going cannot outrun the steps. Apply thread only.
//
// Invariants:
// - A connection that is noted here ends normally, whatever ends it, and so fires no will.
// - Each is in a WorkItem::Kind::kLeave by the end of its entry.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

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
    // Call when the epoch has been taken out of its work item, and its connection has ended.
    void forget(std::uint64_t epoch) { epochs_.erase(epoch); }
    [[nodiscard]] bool has(std::uint64_t epoch) const { return epochs_.contains(epoch); }
    [[nodiscard]] bool empty() const { return epochs_.empty(); }
    // Call with each new connection.
    void admitted() { admitted_ += context_.since(kLevelOfFairWaits) ? 1 : 0; }
    // Takes one epoch out of the work items for each new connection of the entry. The caller
    // ends those connections.
    [[nodiscard]] std::vector<std::uint64_t> end_entry();

private:
    std::vector<std::uint64_t> take(std::size_t count);

    const Context& context_;
    WorkList& work_;
    absl::flat_hash_set<std::uint64_t> epochs_;  // those of the work items, and of noted_
    std::uint32_t in_entry_ = 0;
    std::uint32_t admitted_ = 0;  // in this entry
    std::string noted_;           // { varint epoch }, of this entry
};

}  // namespace causeway::state
