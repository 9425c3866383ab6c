#include "cluster/members/departures.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/encoding.h"
#include "core/message/level.h"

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
    if (asking_ || now - looked_at_ < kDepartureLookMs) {
        return false;
    }
    looked_at_ = now;
    for (const auto& [set, departure] : departures_) {
        if (departure.stage == Stage::kInterrupted) {
            erase(set);
        }
    }
    // An older program would not know the record, and would take the set for one it founds.
    if (model.level < kLevelOfDepartures) {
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
    asking_ = !suspects_.empty();
    return asking_;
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
}

void Departures::depart(GroupId set, const raft::Raft& raft) {
    Departure& departure = departures_[set];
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
