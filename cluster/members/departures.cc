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

}  // namespace

wal::Batch Departures::record(GroupId set, bool erased) const {
    const Departure& departure = departures_.at(set);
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
    return batch;
}

Result<> Departures::recover(const std::vector<wal::GroupSummary>& log) {
    const auto find = [&log](GroupId group) {
        return std::find_if(log.begin(), log.end(),
                            [group](const wal::GroupSummary& one) { return one.group == group; });
    };
    for (const GroupId set : lane_.own_sets()) {
        const auto kept = find(record_of(set));
        if (kept == log.end()) {
            continue;
        }
        Departure& departure = departures_[set];
        ByteReader in(kept->hard_state);
        if (in.u8() != 0) {
            departure.stage = find(set) == log.end() ? Stage::kErased : Stage::kBack;
        }
        departure.said.term = Term(in.u64());
        departure.said.vote = NodeId(in.u64());
        departure.end.term = Term(in.u64());
        departure.end.index = Index(in.u64());
        if (in.failed()) {
            return fail("the log's record that set " + std::to_string(set.value()) +
                        " was moved away is damaged");
        }
    }
    return {};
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
std::optional<raft::Start> Departures::welcome(GroupId set) {
    const auto found = departures_.find(set);
    if (found == departures_.end()) {
        return raft::Start{};
    }
    Departure& departure = found->second;
    if (departure.stage == Stage::kBack) {
        return raft::Start{departure.said, Index{}, {}};
    }
    if (departure.stage == Stage::kErased) {
        departure.stage = Stage::kReturning;
        wal::Batch batch;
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
        if (left && held.messages_heard() == heard && !raft.leads() && !held.receives_snapshot()) {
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
    ports_.record(record(set, false), [this, set] { erase(set); });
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
        ports_.record(record(set, true), [&departure] { departure.stage = Stage::kErased; });
    } else {
        departure.stage = Stage::kInterrupted;
    }
}

}  // namespace causeway::node
