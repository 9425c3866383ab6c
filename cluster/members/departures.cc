#include "cluster/members/departures.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/encoding.h"
#include "core/message/level.h"
#include "core/raft/quorum.h"

namespace causeway::node {
namespace {

constexpr MonoMs kDepartureLookMs = 2'000;

bool leaves_out(const auto& members, NodeId node) {
    return !members.voters.empty() &&
           std::count(members.voters.begin(), members.voters.end(), node) == 0 &&
           std::count(members.learners.begin(), members.learners.end(), node) == 0;
}

const wal::GroupSummary* summary_in(const std::vector<wal::GroupSummary>& log, GroupId group) {
    const auto found = std::ranges::find(log, group, &wal::GroupSummary::group);
    return found == log.end() ? nullptr : &*found;
}

// Whether the node has room for all snapshots that it is being sent, and a quarter more for the log
// and for compactions.
bool snapshots_fit(const Reports& reports, NodeId self) {
    std::uint64_t bytes = 0;
    for (const auto& [id, node] : reports) {
        for (const GroupReport& group : node.groups) {
            const auto own = std::ranges::find(group.members, self, &MemberReport::id);
            bytes += own != group.members.end() && own->refilled ? group.bytes : 0;
        }
    }
    const auto own = reports.find(self);
    return own == reports.end() || own->second.room_bytes.value_or(UINT64_MAX) >= bytes + bytes / 4;
}

// Whether the replica's present leader refills it, and has a majority without it that is well and
// has got further than the replica ever was.
bool is_dispensable(const raft::Raft& raft, const GroupReport& leader) {
    bool refilled = false;
    std::size_t others = 0;
    for (const MemberReport& member : leader.members) {
        if (member.id == raft.id()) {
            refilled = member.refilled;
        } else if (std::ranges::count(leader.voters, member.id) != 0 && is_fit(leader, member.id) &&
                   member.match > raft.log().last()) {
            ++others;
        }
    }
    return refilled && leader.settled && leader.term == raft.term() &&
           raft::is_majority(others, leader.voters.size());
}

// The index of the snapshot that is to replace the replica's table. 0: there is none, or no table.
Index replacement_of(const SetReplica& held) {
    const replica::Replica& replica = held.replica();
    const Index index = held.snapshots().arriving();
    const bool replaces = replica.applied() && !held.is_mirror() && !replica.installing() &&
                          replica.raft().log().last() < index;
    return replaces ? index : Index{};
}

bool notes(const std::map<GroupId, Index>& snapshots, GroupId set, Index index) {
    const auto found = snapshots.find(set);
    return found != snapshots.end() && found->second == index;
}

}  // namespace

wal::Batch Departures::record(GroupId set, const Departure& departure, bool erased) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(erased ? 1 : 0);
    out.u64(departure.said.term.value());
    out.u64(departure.said.vote.value());
    out.u64(departure.end.term.value());
    out.u64(departure.end.index.value());
    wal::Batch batch;
    batch.group = record_of(set);
    batch.hard_state = SharedBytes::take(std::move(bytes));
    if (departure.members) {
        batch.configuration = raft::encode(*departure.members);
    }
    return batch;
}

Result<Departures::Departure> Departures::read(GroupId set,
                                               const std::vector<wal::GroupSummary>& log) {
    Departure departure;
    const wal::GroupSummary* kept = summary_in(log, record_of(set));
    if (kept == nullptr) {
        return departure;
    }
    ByteReader in(kept->hard_state);
    if (in.u8() != 0) {
        departure.stage = summary_in(log, set) == nullptr ? Stage::kErased : Stage::kBack;
    }
    departure.said.term = Term(in.u64());
    departure.said.vote = NodeId(in.u64());
    departure.end.term = Term(in.u64());
    departure.end.index = Index(in.u64());
    departure.members = raft::decode_configuration(kept->configuration);
    departure.stays = departure.members.has_value();
    if (in.failed()) {
        return fail("the log's record that set " + std::to_string(set.value()) +
                    " was moved away is damaged");
    }
    return departure;
}

Result<> Departures::recover(const std::vector<wal::GroupSummary>& log) {
    for (const wal::GroupSummary& kept : log) {
        const GroupId set(kept.group.value() & ~kRecordGroupBit);
        if (!set || kept.group != record_of(set) || !lane_.owns(set)) {
            continue;
        }
        auto departure = read(set, log);
        if (!departure) {
            return fail(departure.error().message);
        }
        departures_[set] = std::move(*departure);
    }
    return {};
}

Result<wal::Batch> Departures::given_up(GroupId set, const std::vector<wal::GroupSummary>& log) {
    const std::string name = "set " + std::to_string(set.value());
    const wal::GroupSummary* held = summary_in(log, set);
    if (!set || set == record_of(set) || held == nullptr) {
        return fail("this node holds no replica of " + name);
    }
    auto departure = read(set, log);
    if (!departure) {
        return fail(departure.error().message);
    }
    if (!held->hard_state.empty() &&
        !replica::decode_hard_state(held->hard_state, departure->said)) {
        return fail("the hard state of " + name + " is damaged: replace the whole node");
    }
    departure->end = std::max(departure->end, {held->last_term, held->last});
    departure->members = raft::decode_configuration(held->configuration);
    return record(set, *departure, false);
}

Result<replica::LogEnd> Departures::erased_end(GroupId set,
                                               const std::vector<wal::GroupSummary>& log) {
    return read(set, log).map([](const Departure& departure) { return departure.end; });
}

bool Departures::stays(GroupId set) const {
    const auto found = departures_.find(set);
    return found != departures_.end() && found->second.stays;
}

bool Departures::is_away(GroupId set) const {
    const auto found = departures_.find(set);
    return found != departures_.end() && found->second.stage != Stage::kBack;
}

replica::LogEnd Departures::erased_end(GroupId set) const {
    const auto found = departures_.find(set);
    return found == departures_.end() ? replica::LogEnd{} : found->second.end;
}

// The log must know the set again before the store can get anything of it.
std::optional<raft::Start> Departures::welcome(GroupId set, bool to_vote) {
    const auto found = departures_.find(set);
    if (found == departures_.end()) {
        return to_vote ? std::nullopt : std::optional(raft::Start{});
    }
    Departure& departure = found->second;
    if (departure.stage == Stage::kBack) {
        // Even if those members are of a later index, it cannot stand before it has caught up.
        raft::Start start{departure.said, Index{}, {}};
        if (departure.members) {
            start.configurations.push_back({Index{}, *departure.members});
        }
        return start;
    }
    if (departure.stage == Stage::kErased) {
        departure.stage = Stage::kReturning;
        wal::Batch batch = record(set, departure, true);  // for its members
        batch.group = set;
        batch.hard_state = SharedBytes::take(replica::encode_hard_state(departure.said));
        ports_.record(std::move(batch), [&departure] { departure.stage = Stage::kBack; });
    }
    return std::nullopt;
}

bool Departures::tick(const control::Model& model) {
    const MonoMs now = lane_.view().clock.mono_ms();
    // An older program would not know the record, and would take the set for one it founds.
    const bool may_erase = model.level >= kLevelOfDepartures;
    if (asking_) {
        return false;
    }
    if (now - looked_at_ < kDepartureLookMs) {
        asking_ = may_erase && may_lack_room(false);
        return asking_;
    }
    looked_at_ = now;
    for (const auto& [set, departure] : departures_) {
        if (departure.stage == Stage::kInterrupted) {
            erase(set);
        }
    }
    if (!may_erase) {
        return false;
    }
    erase_abandoned(model);
    suspects_.clear();
    for (const auto& [set, held] : lane_.sets()) {
        const auto members = model.groups.find(set);
        if (members != model.groups.end() && leaves_out(members->second, lane_.view().self)) {
            suspects_[set] = held->messages_heard();
        }
    }
    asking_ = !suspects_.empty() || may_lack_room(true);
    return asking_;
}

bool Departures::may_lack_room(bool again) const {
    const bool waits = !lane_.view().snapshot_room.takes_chunks;
    return std::ranges::any_of(std::as_const(lane_).sets(), [&](const auto& held) {
        const Index index = replacement_of(*held.second);
        return index && (again ? waits || !notes(fitting_, held.first, index)
                               : !notes(judged_, held.first, index));
    });
}

// The room shrinks as a snapshot arrives, so one that did fit is judged no more by its size.
void Departures::make_room(const Reports& reports) {
    const NodeView& view = lane_.view();
    const bool fit = snapshots_fit(reports, view.self);
    const Lane::Sets& sets = lane_.sets();
    for (auto next = sets.begin(); next != sets.end();) {
        const SetReplica& held = *(next++)->second;
        const Index index = replacement_of(held);
        if (!index) {
            continue;
        }
        judged_[held.id()] = index;
        const GroupReport* leader = leading(reports, held.id());
        if (leader == nullptr) {
            continue;
        }
        if (view.snapshot_room.takes_chunks && (fit || notes(fitting_, held.id(), index))) {
            fitting_[held.id()] = index;
        } else if (is_dispensable(held.replica().raft(), *leader)) {
            depart(held.id(), held.replica().raft(), true);
        }
    }
}

void Departures::erase_abandoned(const control::Model& model) {
    const Lane::Sets& sets = lane_.sets();
    for (auto next = sets.begin(); next != sets.end();) {
        const replica::Replica& held = (next++)->second->replica();
        if (control::is_abandoned(model, held.group()) && !held.installing()) {
            depart(held.group(), held.raft());
        }
    }
}

// The control state may be old, so the set's leader decides. If the replica has heard anything
// since that was asked, it may have been called back and have acknowledged what it holds.
void Departures::on_reports(const Reports& reports) {
    asking_ = false;
    for (const auto& [set, heard] : std::exchange(suspects_, {})) {
        const SetReplica& held = *lane_.find_set(set);
        const raft::Raft& raft = held.replica().raft();
        const GroupReport* leader = leading(reports, set);
        const bool left = leader != nullptr && leader->settled && leader->term >= raft.term() &&
                          leaves_out(*leader, raft.id());
        if (left && held.messages_heard() == heard && !raft.leads() &&
            !held.snapshots().receives()) {
            depart(set, raft);
        }
    }
    make_room(reports);
}

void Departures::depart(GroupId set, const raft::Raft& raft, bool stays) {
    Departure& departure = departures_[set];
    departure.stays = stays;
    if (stays && !raft.configuration().voters.empty()) {
        departure.members = raft.configuration();
    }
    departure.stage = Stage::kErasing;
    departure.said = raft::HardState{raft.term(), raft.status().vote, Index{}};
    // It may leave again before it has caught up with what it held the first time.
    departure.end = std::max(departure.end, {raft.log().last_term(), raft.log().last()});
    lane_.remove_set(set);
    ports_.close_set(set);
    ports_.record(record(set, departure, false), [this, set] { erase(set); });
}

void Departures::erase(GroupId set) {
    departures_.at(set).stage = Stage::kErasing;
    wal::Batch forget;
    forget.group = set;
    forget.remove = true;
    ports_.record(std::move(forget), [this, set] {
        ports_.erase_state(set, [this, set](bool erased) { on_erased(set, erased); });
    });
}

void Departures::on_erased(GroupId set, bool erased) {
    Departure& departure = departures_.at(set);
    if (erased) {
        ports_.record(record(set, departure, true),
                      [&departure] { departure.stage = Stage::kErased; });
    } else {
        departure.stage = Stage::kInterrupted;
    }
}

}  // namespace causeway::node
