// Paces a fleet that disconnects at once (docs/decisions/0048-pacing.md). Ending a connection costs
// ten times as much as noting its DISCONNECT. So an entry ends only its first few, and none
// while others wait. Steps end the rest between other commands, and so does each new connection,
// so that a steady coming and going cannot outrun the steps. Apply thread only.
//
// Invariants:
// - A connection that is noted here ends normally, whatever ends it, and so fires no will.
// - Each deferred DISCONNECT is in a WorkItem::Kind::kLeave by the end of its entry.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "core/state/table/context.h"
#include "core/state/table/work.h"

namespace causeway::state {

class PacedDisconnects {
public:
    static constexpr std::uint32_t kImmediateDisconnectsPerEntryMax = 16;

    PacedDisconnects(const Context& context, WorkList& work)
        : context_(context), work_list_(work) {}
    // Call after the work list is loaded.
    void load();

    // Returns true if this DISCONNECT is deferred. Later steps then end its connection.
    bool try_defer_disconnect(std::uint64_t epoch);
    // Call when the epoch has been taken out of its work item, and its connection has ended.
    void on_connection_ended(std::uint64_t epoch) { deferred_epochs_.erase(epoch); }
    [[nodiscard]] bool is_deferred(std::uint64_t epoch) const {
        return deferred_epochs_.contains(epoch);
    }
    [[nodiscard]] bool empty() const { return deferred_epochs_.empty(); }
    void on_connected() { connects_in_entry_ += context_.below_level_21() ? 0 : 1; }
    // Returns one deferred epoch for each new connection of the entry, for the caller to end.
    [[nodiscard]] std::vector<std::uint64_t> end_entry();

private:
    std::vector<std::uint64_t> take_deferred_epochs(std::size_t count);

    const Context& context_;
    WorkList& work_list_;
    absl::flat_hash_set<std::uint64_t> deferred_epochs_;
    std::uint32_t disconnects_in_entry_ = 0;
    std::uint32_t connects_in_entry_ = 0;
    std::string encoded_epochs_deferred_in_entry_;  // Each deferred epoch is a varint.
};

}  // namespace causeway::state
