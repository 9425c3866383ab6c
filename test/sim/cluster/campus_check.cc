#include "test/sim/cluster/campus_check.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>

#include "cluster/campus/tail.h"
#include "cluster/control/campus.h"
#include "core/base/check.h"
#include "core/state/table/context.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"
#include "test/sim/cluster/checker.h"

namespace causeway::sim {

struct CampusCheck::Reference {
    Reference(const MemoryKv::Table& table, Index index) : kv(table, index) {
        CW_CHECK(machine.load().has_value());
    }

    // Without the rows that each campus has for itself.
    [[nodiscard]] std::uint64_t shared_hash() {
        std::uint64_t hash = kv.hash();
        const std::string own = key_of(state::Table::kCampus);
        kv.scan(own, state::after_prefix(own), [&](std::string_view key, std::string_view value) {
            hash -= hash_of_row(key, value);
            return true;
        });
        return hash;
    }
    [[nodiscard]] std::uint64_t next_epoch() const {
        state::Meta meta;
        const auto row = kv.rows().find(key_of(state::Table::kMeta));
        CW_CHECK(row == kv.rows().end() || decode(row->second, meta));
        return meta.next_epoch;
    }

    HashedKv kv;
    state::Machine machine{kv};
    std::map<Index, std::uint64_t> served;     // its table behind each entry that it performed
    std::map<Index, std::uint64_t> committed;  // the moment at which that was first known
    std::map<Index, std::uint64_t> effective;  // at which entries up to that were first performed
    std::vector<std::pair<Index, std::uint64_t>> ids;  // of messages in those entries
    std::uint64_t forced_epoch = 0;                    // the first after a forced promotion
};

CampusCheck::CampusCheck(World& world, CampusTotals& totals) : world_(world), totals_(totals) {}
CampusCheck::~CampusCheck() = default;

void CampusCheck::watch(std::size_t side, const control::Model& truth) {
    truths_.at(side) = &truth;
}

void CampusCheck::fail(const char* invariant, std::size_t side, GroupId set,
                       const std::string& what) {
    world_.fail(absl::StrCat(invariant, ": set ", set.value(), " of campus ", side, " ", what));
}

CampusCheck::Reference& CampusCheck::reference(std::size_t side, GroupId set) {
    std::unique_ptr<Reference>& found = sets_.at(side)[set];
    if (!found) {
        found = std::make_unique<Reference>(MemoryKv::Table(), Index());
    }
    return *found;
}

void CampusCheck::founded(std::size_t side, GroupId set, const MemoryKv& kv) {
    Reference& own =
        *(sets_.at(side)[set] = std::make_unique<Reference>(kv.committed(), kv.applied()));
    totals_.newcomers += own.machine.campus().standby ? 1 : 0;
}

void CampusCheck::committed(std::size_t side, GroupId set, Index index) {
    auto& known = reference(side, set).committed;
    if (known.empty() || known.rbegin()->first < index) {
        known.emplace(index, ++moment_);
    }
}

void CampusCheck::applying(std::size_t side, GroupId set, const std::vector<raft::Entry>& entries,
                           bool serving) {
    Reference& own = reference(side, set);
    for (const raft::Entry& entry : entries) {
        if (entry.index == own.kv.applied().next()) {
            perform(side, set, entry);
        }
        if (serving) {
            own.effective.emplace(entry.index, ++moment_);
        }
    }
}

void CampusCheck::perform(std::size_t side, GroupId set, const raft::Entry& entry) {
    Reference& own = reference(side, set);
    const CampusStatus before = own.machine.campus();
    const std::uint64_t hash_before = own.kv.hash();
    const SharedBytes bytes =
        entry.kind == raft::EntryKind::kCommand ? entry.payload : SharedBytes{};
    const std::optional<CampusOrder> order = order_in(bytes.view());
    state::Outputs out;
    own.machine.apply(entry.index, bytes, out);
    own.machine.commit();
    const CampusStatus& now = own.machine.campus();
    if (!before.standby || !now.standby) {
        own.served[entry.index] = own.shared_hash();
        const std::string_view text = bytes.view();
        for (auto at = text.find(kIdMark); at != text.npos; at = text.find(kIdMark, at + 1)) {
            own.ids.emplace_back(entry.index, id_of(text.substr(at)));
            if (world_.traced()) {
                world_.note(absl::StrCat("set ", set.value(), " of campus ", side, " performs ",
                                         own.ids.back().second, " at ", entry.index.value()));
            }
        }
    }
    if (before.standby && !order && !bytes.empty() && own.kv.hash() != hash_before) {
        fail("INV-standby-silent", side, set, "performs an entry of its own log");
    } else if (before.standby && !now.standby && order) {
        check_promotion(side, set, own, *order);
    } else if (before.standby && now.applied != before.applied && now.applied.index) {
        totals_.copies += before.table_sender_node != 0 ? 1 : 0;
        check_copy(side, set, own);
    }
}

void CampusCheck::check_copy(std::size_t side, GroupId set, const Reference& own) {
    const Position at = own.machine.campus().applied;
    const campus::Cut& recorded = truths_.at(side)->campus.cut;
    const control::SetInCut* in_cut = control::find_set(recorded, set);
    if (in_cut == nullptr || recorded.era != at.serving_period || in_cut->index < at.index) {
        fail("INV-one-cut", side, set, absl::StrCat("performs ", at.index.value(), " too early"));
        return;
    }
    const auto& theirs = reference(1 - side, set).served;
    const auto table = theirs.find(at.index);
    ++totals_.tables_compared;
    if (table == theirs.end() || table->second != reference(side, set).shared_hash()) {
        fail("INV-one-cut", side, set,
             absl::StrCat("has another table than the first campus had at ", at.index.value()));
    }
}

void CampusCheck::check_promotion(std::size_t side, GroupId set, Reference& own,
                                  const CampusOrder& order) {
    if (order.action == CampusOrder::Action::kForce) {
        own.forced_epoch = own.next_epoch();
    } else if (totals_.forced == 0 && !reference(1 - side, set).machine.campus().standby) {
        fail("INV-one-campus-serves", side, set, "serves beside that of the other campus");
    }
}

// If an entry behind the cut had an effect before one in the cut was committed, the second may be
// what a client made of the first.
void CampusCheck::cut(std::size_t side, const campus::Cut& cut) {
    ++totals_.cuts;
    std::uint64_t last_commit = 0;
    for (const control::SetInCut& set : cut.sets) {
        const auto& known = reference(side, set.set).committed;
        const auto commit = known.lower_bound(set.index);
        if (commit == known.end()) {
            fail("INV-one-instant", side, set.set, "is cut behind what is committed");
            return;
        }
        last_commit = std::max(last_commit, commit->second);
    }
    for (const control::SetInCut& set : cut.sets) {
        const auto& effects = reference(side, set.set).effective;
        const auto behind = effects.upper_bound(set.index);
        if (behind != effects.end() && behind->second < last_commit) {
            fail("INV-one-instant", side, set.set,
                 absl::StrCat("had performed ", behind->first.value(),
                              " before another set committed what the cut holds"));
        }
    }
}

std::set<std::uint64_t> CampusCheck::ids_kept(std::size_t superseded) const {
    std::set<std::uint64_t> kept;
    const campus::Cut& origin = truths_.at(superseded)->campus.origin;
    const campus::Cut& sealed = truths_.at(superseded)->campus.cut;
    for (const auto& [set, own] : sets_.at(1 - superseded)) {
        for (const auto& [index, id] : own->ids) {
            kept.insert(id);
        }
    }
    for (const auto& [set, own] : sets_.at(superseded)) {
        const control::SetInCut* theirs = control::find_set(origin, set);
        const control::SetInCut* ours = control::find_set(sealed, set);
        const Index end = theirs == nullptr || ours == nullptr ? Index{}
                          : origin.campus == sealed.campus     ? theirs->index
                                                               : ours->base;
        for (const auto& [index, id] : own->ids) {
            if (index <= end) {
                kept.insert(id);
            }
        }
    }
    return kept;
}

void CampusCheck::check_epochs(std::size_t side) {
    for (const auto& [set, promoted] : sets_.at(1 - side)) {
        if (promoted->forced_epoch != 0 &&
            promoted->forced_epoch < reference(side, set).next_epoch()) {
            fail("INV-numbers-skipped", 1 - side, set, "gives epochs that the other one has given");
        }
    }
}

void CampusCheck::exported(std::size_t side, const std::vector<campus::TailPage>& pages,
                           const History& history) {
    check_epochs(side);
    std::set<std::uint64_t> saved;
    for (const campus::TailPage& page : pages) {
        if (!page.missing_entries_warnings.empty()) {
            ++totals_.exports_with_gaps;
            return;
        }
        for_each_applied_command(page, [&](const campus::AppliedTailCommand& one) {
            const auto at = one.publish.body.find(kIdMark);
            const std::uint64_t id =
                at == std::string_view::npos ? 0 : id_of(one.publish.body.substr(at));
            if (id != 0 && !one.publish.outputs_only && !saved.insert(id).second &&
                one.publish.qos == 2) {
                world_.fail(absl::StrCat("INV-whole-export: it has message ", id, " twice"));
            }
        });
    }
    totals_.exported += saved.size();
    saved.merge(ids_kept(side));
    for (const Event& event : history.events) {
        if (event.kind == EventKind::kAcknowledged && !saved.contains(event.id)) {
            world_.fail(absl::StrCat("INV-whole-export: it lacks message ", event.id));
        }
    }
}

}  // namespace causeway::sim
