#include "test/sim/cluster/split_check.h"

#include <algorithm>
#include <array>
#include <set>

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include "core/base/check.h"
#include "core/raft/configuration.h"
#include "core/state/table/rows.h"
#include "core/state/table/session.h"
#include "core/state/table/tables.h"
#include "test/core/state/audit.h"
#include "test/sim/cluster/slot_watch.h"

namespace causeway::sim {
namespace {

// The client, topic or name whose slot the row belongs to; empty: it has none that is known here.
std::string slot_key_of(const std::string& key, const std::string& value) {
    switch (static_cast<state::Table>(key.front())) {
        case state::Table::kSession: {
            state::Session session;
            CW_CHECK(decode(value, session));
            return std::string{session.client_id};
        }
        case state::Table::kRetained:
        case state::Table::kConsumerGroup:
            return key.substr(1);
        case state::Table::kShadow:
            return key.substr(2);
        case state::Table::kKeptKey:
            return key.substr(1 + sizeof(std::uint64_t));
        default:
            return "";
    }
}

std::string first_difference(const MemoryKv::Table& has, const MemoryKv::Table& wanted) {
    const auto text = [](const MemoryKv::Table& table, MemoryKv::Table::const_iterator row) {
        return row == table.end() ? "nothing"
                                  : absl::CHexEscape(row->first) + " = " +
                                        absl::BytesToHexString(row->second.substr(0, 200));
    };
    const auto differs = std::ranges::mismatch(has, wanted);
    return text(has, differs.in1) + " in place of " + text(wanted, differs.in2);
}

}  // namespace

struct SplitCheck::Reference {
    Reference(GroupId set, const MemoryKv::Table& table, Index index)
        : id(set), first(table, index), kv(table, index) {
        CW_CHECK(machine.load().has_value());
    }

    [[nodiscard]] state::SplitRow row() const {
        state::SplitRow read;
        const auto found = kv.rows().find(key_of(state::Table::kSplit));
        CW_CHECK(found == kv.rows().end() || decode(found->second, read));
        return read;
    }
    [[nodiscard]] state::PeerStatus peer(GroupId set) const {
        const std::vector<state::PeerStatus> all = machine.peers();
        const auto found = std::ranges::find(all, set, &state::PeerStatus::set);
        return found == all.end() ? state::PeerStatus{} : *found;
    }
    // Only to say what differs.
    [[nodiscard]] MemoryKv::Table table_at(Index index) const {
        Reference again(id, first.rows(), first.applied());
        for (auto entry = entries.begin(); again.kv.applied() < index; ++entry) {
            state::Outputs out;
            again.machine.apply(again.kv.applied().next(), *entry, out);
            again.machine.commit();
        }
        return again.kv.rows();
    }

    GroupId id;
    HashedKv first;
    HashedKv kv;
    state::Machine machine{kv};
    std::vector<SharedBytes> entries;              // behind `first`
    std::vector<std::uint64_t> hashes{kv.hash()};  // from `first` on
    SlotWatch watch;
    bool erases = false;
};

SplitCheck::SplitCheck(World& world, std::uint32_t sets, const control::Model& truth)
    : world_(world), truth_(truth) {
    for (std::uint32_t set = 1; set <= sets; ++set) {
        sets_[GroupId(set)] = std::make_unique<Reference>(GroupId(set), MemoryKv::Table(), Index());
    }
}

SplitCheck::~SplitCheck() = default;

void SplitCheck::fail(const char* invariant, GroupId set, const std::string& what) {
    world_.fail(absl::StrCat(invariant, ": set ", set.value(), " ", what));
}

void SplitCheck::founded(GroupId child, const MemoryKv& kv) {
    if (sets_.empty()) {
        return;
    }
    if (sets_.contains(child)) {
        fail("INV-one-child", child, "is founded again");
        return;
    }
    Reference& set =
        *(sets_[child] = std::make_unique<Reference>(child, kv.committed(), kv.applied()));
    compare_with_mirror(set);
    reach(SplitMoment::kFounded, set);
    watch_voters(set, 1);
}

void SplitCheck::applying(GroupId set, const raft::Entry& entry) {
    const auto found = sets_.find(set);
    if (found == sets_.end() || entry.index != found->second->kv.applied().next()) {
        return;
    }
    Reference& own = *found->second;
    const SplitStatus before = own.machine.split();
    own.entries.push_back(entry.kind == raft::EntryKind::kCommand ? entry.payload : SharedBytes{});
    if (on_entry) {
        on_entry(set, own.machine, own.entries.back().view());
    }
    if (const std::string wrong = own.watch.apply(own.machine, entry.index, own.entries.back());
        !wrong.empty()) {
        world_.fail(absl::StrCat(wrong, " in set ", set.value(), " at ", entry.index.value()));
    }
    own.machine.commit();
    own.hashes.push_back(own.kv.hash());
    compare_with_mirror(own);
    check_items(own);
    watch_stage(own, before);
    if (entry.kind == raft::EntryKind::kConfiguration) {
        watch_voters(own, raft::decode_configuration(entry.payload.view()).value().voters.size());
    }
}

// A mirror may get an entry that is committed before any replica of the parent applies it.
void SplitCheck::compare_with_mirror(Reference& set) {
    const SplitStatus split = set.machine.split();
    const bool mirrors = split.stage == SplitStage::kMirror;
    if (!mirrors && split.stage != SplitStage::kPrepared) {
        return;
    }
    const std::string key = key_of(state::Table::kMirror);
    const std::uint64_t hash =
        set.kv.hash() - (mirrors ? hash_of_row(key, set.kv.rows().at(key)) : 0);
    const Index index = mirrors ? split.followed : set.kv.applied();
    const auto [known, first] = mirrored_.try_emplace({split.child, index}, hash);
    totals.tables_compared += first ? 0 : 1;
    if (known->second != hash) {
        const Reference& parent = *sets_.at(split.parent);
        fail("INV-true-mirror", split.child,
             absl::StrCat("has at ", index.value(), " of its parent ",
                          first_difference(sets_.at(split.child)->kv.rows(),
                                           parent.table_at(std::min(index, parent.kv.applied())))));
    }
}

// Of a set beside the two halves.
void SplitCheck::check_items(const Reference& set) {
    const control::Splitting& split = truth_.growth.split;
    const auto child = sets_.find(split.child);
    if (child == sets_.end() || set.id == split.parent || set.id == split.child ||
        control::is_abandoned(truth_, set.id) ||
        child->second->machine.split().stage == SplitStage::kMirror) {
        return;
    }
    const state::SplitRow row = set.row();
    if (row.child != split.child && set.peer(split.child).accepted != 0) {
        fail("INV-items-cross", set.id, "takes items of the child before the parent's mark");
    }
    if (std::min(set.peer(split.parent).acked, row.last_item_for_both_halves) >
        child->second->peer(set.id).accepted) {
        fail("INV-items-cross", set.id, "lets go of an item that the child lacks");
    }
}

void SplitCheck::table(NodeId node, GroupId set, const MemoryKv& kv, std::uint64_t hash) {
    const auto found = sets_.find(set);
    if (found == sets_.end() || !kv.applied() || !world_.failure.empty()) {
        return;
    }
    const Reference& own = *found->second;
    if (own.hashes.at(kv.applied().value() - own.first.applied().value()) != hash) {
        fail("INV-same-state", set,
             absl::StrCat("on node ", node.value(), " has at ", kv.applied().value(), " ",
                          first_difference(kv.committed(), own.table_at(kv.applied()))));
    }
}

// --- the stages --------------------------------------------------------------------------------

void SplitCheck::reach(SplitMoment moment, const Reference& set) {
    constexpr std::array kWords{"is prepared", "is founded",   "has its voters", "divides",
                                "is born",     "is a witness", "erases ghosts"};
    const SplitStatus split = set.machine.split();
    world_.note(absl::StrCat(
        "split of ", split.parent.value(), " for ", split.child.value(), ": set ", set.id.value(),
        " ", kWords.at(static_cast<std::size_t>(moment)), " at ", set.kv.applied().value()));
    on_moment(moment, split.parent, split.child);
}

void SplitCheck::watch_voters(const Reference& set, std::size_t voters) {
    if (control::is_mirror(truth_, set.id) && voters == truth_.growth.split.voters.size()) {
        staffed_ = set.id;
        reach(SplitMoment::kStaffed, set);
    }
}

void SplitCheck::watch_stage(Reference& set, const SplitStatus& before) {
    const SplitStage stage = set.machine.split().stage;
    const bool erases =
        stage == SplitStage::kHalf && set.row().phase >= state::SplitPhase::kEraseSessions;
    if (!std::exchange(set.erases, erases) && erases) {
        reach(SplitMoment::kErasing, set);
    }
    if (stage == before.stage) {
        return;
    }
    if (stage == SplitStage::kPrepared) {
        ++totals.prepared;
        reach(SplitMoment::kPrepared, set);
    } else if (stage == SplitStage::kObserver) {
        reach(SplitMoment::kWitnessed, set);
    } else if (stage == SplitStage::kSettled) {
        world_.note(absl::StrCat("split: set ", set.id.value(), " is settled"));
        totals.abandoned += before.stage == SplitStage::kPrepared ? 1 : 0;
        check_rows(set);
    } else if (before.stage == SplitStage::kMirror) {
        const state::Counters counters = set.machine.statistics().counters;
        totals.inbox_copies += counters.inbox.made;
        totals.queue_copies += counters.queue.made;
        reach(SplitMoment::kBorn, set);
    } else {
        note_division(set);
    }
}

void SplitCheck::note_division(Reference& parent) {
    const SplitStatus split = parent.machine.split();
    ++totals.divided;
    totals.of_only_set += split.sets == 2 ? 1 : 0;
    totals.of_children += split.born ? 1 : 0;
    state::Meta meta;
    CW_CHECK(decode(parent.kv.rows().at(key_of(state::Table::kMeta)), meta));
    Reference& child = *sets_.at(split.child);
    const bool first = child.machine.split().stage == SplitStage::kMirror;
    divisions_[split.child] = {
        {"", parent.id.value(), split.child.value(), meta.next_id, world_.now(), world_.now()},
        parent.machine.layout()->slots};
    if (first) {
        child.watch = parent.watch;
    }
    check_control();
    reach(SplitMoment::kDivided, parent);
}

std::vector<QueueMove> SplitCheck::moves_of(const std::string& queue) const {
    std::vector<QueueMove> moves;
    for (const auto& [child, division] : divisions_) {
        if (division.slots.owner(slot_of(queue)) == child) {
            moves.emplace_back(division.move).queue = queue;
        }
    }
    return moves;
}

void SplitCheck::check_control() {
    if (sets_.empty()) {
        return;
    }
    for (const auto& [child, division] : divisions_) {
        if (control::is_abandoned(truth_, child)) {
            fail("INV-parent-decides", child, "is given up, though its parent has divided");
        }
    }
    const control::Growth& growth = truth_.growth;
    if (growth.splits > divisions_.size()) {
        fail("INV-parent-decides", growth.last_child, "has slots that its parent has not given");
    }
    totals.completed = growth.splits - (growth.split.divided ? 1 : 0);
}

// --- at rest -----------------------------------------------------------------------------------

void SplitCheck::check_rows(Reference& set) {
    const SetLayout* layout = set.machine.layout();
    for (const auto& [key, value] : set.kv.rows()) {
        const std::string name = layout == nullptr ? "" : slot_key_of(key, value);
        if (!name.empty() && layout->slots.owner(slot_of(name)) != set.id) {
            fail("INV-no-ghosts", set.id, "keeps a row " + key.substr(0, 1) + " of " + name);
        }
    }
    if (const std::string wrong = state::audit(set.kv, set.machine); !wrong.empty()) {
        fail("balance", set.id, wrong);
    }
}

void SplitCheck::check_end() {
    state::Counters sum;
    std::set<std::string> partitions;
    for (const GroupId id : truth_.slots.sets()) {
        Reference& set = *sets_.at(id);
        const SetLayout* layout = set.machine.layout();
        if (layout == nullptr ? truth_.sets != 1 : layout->slots != truth_.slots) {
            fail("INV-one-set-acts", id, "has another layout than the control group");
        }
        if (set.machine.split().stage != SplitStage::kSettled || set.machine.split().kept_from) {
            fail("INV-settles", id, "still takes part in a split");
        }
        check_rows(set);
        for (const auto& [key, value] : set.kv.rows()) {
            if (key.starts_with(key_of(state::Table::kPartition)) &&
                !partitions.insert(key).second) {
                fail("INV-no-ghosts", id, "has a partition that another set has too");
            }
        }
        sum += set.machine.statistics().counters;
    }
    // Both halves have counted what was pending, and exactly one of them has given each copy up.
    if (sum.inbox.moved != totals.inbox_copies || sum.queue.moved != totals.queue_copies) {
        world_.fail(absl::StrCat("balance: ", sum.inbox.moved, " of ", totals.inbox_copies,
                                 " copies in inboxes count as moved, and ", sum.queue.moved, " of ",
                                 totals.queue_copies, " in queues"));
    }
}

}  // namespace causeway::sim
