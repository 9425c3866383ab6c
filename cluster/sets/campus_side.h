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

class ReplicaCampusControl {
public:
    ReplicaCampusControl(replica::Replica& replica, Qos0CommandOrder& order,
                         const CampusStatus& status)
        : replica_(replica), qos0_order_(order), applied_campus_status_(status) {}

    [[nodiscard]] const CampusStatus& status() const { return applied_campus_status_; }
    [[nodiscard]] std::uint64_t mean_recent_entry_bytes() const {
        return recent_entry_bytes_ / std::max<std::uint64_t>(recent_entry_count_, 1);
    }

    void on_entries_committed(std::vector<raft::Entry> entries);
    void on_applied(const CampusStatus& status);
    void tick(MonoMs now);
    // Ends the wait of every proposed order. Call it when the replica leaves the node.
    void on_replica_removed();

    // Holds entries back from apply until release_held_entries() or `until`. Returns the last entry
    // that apply gets. nullopt: an entry that may divide or seal the set is about to be applied.
    [[nodiscard]] std::optional<Index> hold_entries_for_cut(std::uint64_t cut, MonoMs until);
    // Ends the hold. Returns true if the set was held for this cut without interruption.
    bool release_held_entries(std::uint64_t cut);
    void release_held_entries();

    // Proposes the campus command in its own entry. `applied` gets the status once an entry at
    // that index is applied, which may be another leader's, or null if the replica ends first.
    // Returns false if the replica does not lead or is full, and the caller keeps `applied`.
    using StatusCallback = absl::AnyInvocable<void(const CampusStatus*)>;
    bool propose_campus_command(std::string_view order, SetMs time, StatusCallback& applied);

private:
    static constexpr std::uint64_t kEntriesInMeanSizeMax = 256;
    struct ProposedCommand {
        Index index;
        StatusCallback callback;
    };

    replica::Replica& replica_;
    Qos0CommandOrder& qos0_order_;
    CampusStatus applied_campus_status_;
    Index last_given_to_apply_;
    Index last_campus_or_split_entry_;
    std::uint64_t recent_entry_bytes_ = 0;
    std::uint64_t recent_entry_count_ = 0;  // It stops at kEntriesInMeanSizeMax.
    std::uint64_t holding_cut_number_ = 0;  // It is 0 while apply is not held.
    MonoMs apply_held_until_ = 0;
    std::vector<raft::Entry> held_entries_;  // Raft's limit on unapplied entries bounds them.
    std::deque<ProposedCommand> proposed_commands_;
};

}  // namespace causeway::node
