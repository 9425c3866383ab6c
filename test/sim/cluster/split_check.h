// What must hold of sets that split. It performs every committed entry once more, on a machine of
// its own for each set that never restarts. So it knows each table at each index, and the very
// entry at which a split gets further. Each finding begins with its invariant
// (docs/internals/invariants.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/control/model.h"
#include "core/message/split.h"
#include "core/raft/types.h"
#include "core/state/machine.h"
#include "test/sim/cluster/hashed_kv.h"
#include "test/sim/cluster/world.h"
#include "test/sim/history/queue_operation.h"

namespace causeway::sim {

struct SplitTotals {
    std::uint64_t runs = 0;            // that were to split
    std::uint64_t runs_completed = 0;  // at least one split
    std::uint64_t runs_completed_amid_faults = 0;
    std::uint64_t prepared = 0;
    std::uint64_t abandoned = 0;
    std::uint64_t divided = 0;
    std::uint64_t of_only_set = 0;
    std::uint64_t of_children = 0;
    std::uint64_t completed = 0;
    std::uint64_t tables_compared = 0;  // of a mirror and its parent
    std::uint64_t inbox_copies = 0;     // that were pending at a division, as the next
    std::uint64_t queue_copies = 0;
};

enum class SplitMoment : std::uint8_t {
    kPrepared,
    kFounded,
    kStaffed,  // the child has all its voters, so the division is near
    kDivided,
    kBorn,
    kWitnessed,
    kErasing,
};

class SplitCheck {
public:
    // With 0 `sets` it checks nothing.
    SplitCheck(World& world, std::uint32_t sets, const control::Model& truth);
    ~SplitCheck();

    // Some replica is about to apply it.
    void applying(GroupId set, const raft::Entry& entry);
    void founded(GroupId child, const MemoryKv& kv);
    void table(NodeId node, GroupId set, const MemoryKv& kv, std::uint64_t hash);
    // `truth` may have changed.
    void check_control();
    // When all has come to rest.
    void check_end();

    [[nodiscard]] std::vector<QueueMove> moves_of(const std::string& queue) const;
    [[nodiscard]] bool is_staffed(GroupId child) const { return staffed_ == child; }

    // Called inside a node: it must not end a process.
    std::function<void(SplitMoment, GroupId parent, GroupId child)> on_moment;
    // Likewise, before the set's own machine applies the entry. That machine lasts. May be null.
    std::function<void(GroupId, const state::Machine&, std::string_view entry)> on_entry;
    SplitTotals totals;

private:
    struct Reference;
    struct Division {
        QueueMove move{};
        SlotMap slots{};
    };

    void watch_stage(Reference& set, const SplitStatus& before);
    void watch_voters(const Reference& set, std::size_t voters);
    void reach(SplitMoment moment, const Reference& set);
    void note_division(Reference& parent);
    void compare_with_mirror(Reference& set);
    void check_items(const Reference& set);
    void check_rows(Reference& set);
    void fail(const char* invariant, GroupId set, const std::string& what);

    World& world_;
    const control::Model& truth_;
    std::map<GroupId, std::unique_ptr<Reference>> sets_;
    std::map<std::pair<GroupId, Index>, std::uint64_t> mirrored_;  // by child and parent's index
    std::map<GroupId, Division> divisions_;                        // by child
    GroupId staffed_;
};

}  // namespace causeway::sim
