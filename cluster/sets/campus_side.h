// What a replica does for a second campus beside its state: it proposes the coordinator's orders,
// and holds committed entries back from apply while a cut is taken. Since only apply has outputs, a
// set that is held has no effect outside.
//
// Deterministic; its lane's loop only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/sets/unlogged_order.h"
#include "core/message/campus.h"
#include "core/replica/replica.h"

namespace causeway::node {

class CampusSide {
public:
    CampusSide(replica::Replica& replica, UnloggedOrder& order, const CampusStatus& status)
        : replica_(replica), order_(order), status_(status) {}

    // Returns the set's campus status, as applied on this node.
    [[nodiscard]] const CampusStatus& status() const { return status_; }
    // Returns the mean size of the entries that were committed lately.
    [[nodiscard]] std::uint64_t mean_entry_bytes() const {
        return weighted_bytes_ / std::max<std::uint64_t>(mean_entry_count_, 1);
    }

    void committed(std::vector<raft::Entry> entries);
    void on_applied(const CampusStatus& status);
    void tick(MonoMs now);
    // Call when the replica leaves the node.
    void end();

    // Holds entries back from apply until release() or `until`. Returns the last entry that apply
    // gets. nullopt: an entry that may divide or seal the set is about to be applied.
    [[nodiscard]] std::optional<Index> hold(std::uint64_t cut, MonoMs until);
    // Ends the hold. Returns true if the set was held for this cut without interruption.
    bool release(std::uint64_t cut);
    void release();

    // Proposes the encoded order in an entry of its own. `applied` gets the status once an entry at
    // that index is applied, which may be another leader's, or null if the replica ends first.
    // Returns false if the replica does not lead or is full, and the caller keeps `applied`.
    using Applied = absl::AnyInvocable<void(const CampusStatus*)>;
    bool propose(std::string_view order, SetMs time, Applied& applied);

private:
    static constexpr std::uint64_t kMeanEntryCountMax = 256;
    struct Proposed {
        Index index;
        Applied applied;
    };

    replica::Replica& replica_;
    UnloggedOrder& order_;
    CampusStatus status_;
    Index last_given_to_apply_;  // the last entry given to apply
    Index
        last_campus_or_split_entry_;  // the last given entry that is an order or a split's command
    std::uint64_t weighted_bytes_ = 0;
    std::uint64_t mean_entry_count_ = 0;  // entries so far, up to kMeanEntryCountMax
    std::uint64_t held_for_cut_ = 0;      // the cut for which the set is held; 0: none
    MonoMs held_until_ = 0;
    std::vector<raft::Entry> held_entries_;  // as many as Raft lets be unapplied
    std::deque<Proposed> proposed_;
};

}  // namespace causeway::node
