// What must hold between two campuses. It performs every committed entry of both once more, and so
// knows each table at each index. Each finding begins with its invariant
// (docs/internals/invariants.md).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cluster/campus/messages.h"
#include "core/raft/types.h"
#include "test/sim/cluster/hashed_kv.h"
#include "test/sim/cluster/world.h"
#include "test/sim/history/event.h"

namespace causeway::sim {

struct CampusTotals {
    std::uint64_t runs = 0;
    std::uint64_t runs_switched = 0;
    std::uint64_t switches_amid_faults = 0;
    std::uint64_t given_up = 0;
    std::uint64_t forced = 0;
    std::uint64_t exported = 0;
    std::uint64_t exports_with_gaps = 0;
    std::uint64_t cuts = 0;
    std::uint64_t tables_compared = 0;
    std::uint64_t copies = 0;
    std::uint64_t newcomers = 0;
    std::uint64_t link_cuts = 0;
};

// A side is 0 or 1.
class CampusCheck {
public:
    CampusCheck(World& world, CampusTotals& totals);
    ~CampusCheck();

    void watch(std::size_t side, const control::Model& truth);
    // As in CampusEnd.
    void committed(std::size_t side, GroupId set, Index index);
    void applying(std::size_t side, GroupId set, const std::vector<raft::Entry>& entries,
                  bool serving);
    void founded(std::size_t side, GroupId set, const MemoryKv& kv);

    // That side serves, and has given this cut to the other.
    void cut(std::size_t side, const campus::Cut& cut);
    // That side was superseded, and these are all pages of its export.
    void exported(std::size_t side, const std::vector<campus::TailPage>& pages,
                  const History& history);

private:
    struct Reference;
    Reference& reference(std::size_t side, GroupId set);
    void perform(std::size_t side, GroupId set, const raft::Entry& entry);
    void check_copy(std::size_t side, GroupId set, const Reference& own);
    void check_promotion(std::size_t side, GroupId set, Reference& own, const CampusOrder& order);
    void check_epochs(std::size_t side);
    [[nodiscard]] std::set<std::uint64_t> ids_kept(std::size_t superseded) const;
    void fail(const char* invariant, std::size_t side, GroupId set, const std::string& what);

    World& world_;
    CampusTotals& totals_;
    std::array<const control::Model*, 2> truths_{};
    std::array<std::map<GroupId, std::unique_ptr<Reference>>, 2> sets_;
    std::uint64_t moment_ = 0;  // It orders commits and effects.
};

}  // namespace causeway::sim
