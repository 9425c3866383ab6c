#include "core/replica/replica.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/seeded_bug.h"
#include "core/message/command.h"
#include "core/raft/stored_fields.h"
#include "core/replica/snapshot_install.h"

namespace causeway::replica {
namespace {

// Who has more entries to apply does not stand for election.
constexpr std::uint64_t kStandBehindMax = 128;
constexpr unsigned kTakeOverLagTicksMax = 100;

LogEnd end_of(const raft::Raft& raft) { return {raft.log().last_term(), raft.log().last()}; }

// Planted bugs only: whether a message leaves before the disk is done.
bool leaves_early(const raft::Message& message, NodeId self) {
    return message.to != self && ((CAUSEWAY_BUG(kAcknowledgeBeforeFsync) &&
                                   std::holds_alternative<raft::AppendResponse>(message.body)) ||
                                  (CAUSEWAY_BUG(kVoteBeforeDurable) &&
                                   std::holds_alternative<raft::VoteResponse>(message.body)));
}

}  // namespace

Replica::Replica(const ReplicaOptions& options, const raft::Start& start,
                 const raft::LogReader& reader, ReplicaPorts& ports)
    : options_(options),
      ports_(ports),
      reader_(reader),
      raft_(options.raft, start, reader_),
      applied_(start.applied) {}

void Replica::campaign() {
    if (!held_back_ && end_of(raft_) >= owed_) {
        raft_.campaign();
    }
}

void Replica::tick() {
    if (log_watch_.tick(raft_.leads(),
                        {appended_seq_, durable_seq_, raft_.log().last(), raft_.log().commit()})) {
        hand_over();
    }
    const bool has_work = leader() && raft_.log().applied() < raft_.log().last() && !installing_;
    apply_watch_.tick(raft_.log().commit(), applied_, has_work);
    const bool behind = raft_.log().commit().value() > applied_.value() + kStandBehindMax;
    raft_.hold_elections(held_back_ || behind || end_of(raft_) < owed_);
    raft_.tick();
}

bool Replica::declines_transfer() const {
    return end_of(raft_) < owed_ || apply_watch_.lag_ticks() > kTakeOverLagTicksMax;
}

void Replica::step(raft::Message message) {
    const auto* vote = std::get_if<raft::VoteRequest>(&message.body);
    if (vote != nullptr && end_of(raft_) < owed_ && LogEnd{vote->last_term, vote->last_index} < owed_) {
        return;
    }
    if (std::holds_alternative<raft::TimeoutNow>(message.body) && declines_transfer()) {
        return;
    }
    // Whoever may be elected holds every committed entry, so this costs no rightful election.
    const auto* append = std::get_if<raft::AppendRequest>(&message.body);
    if (append != nullptr && append->prev_index <= append->commit &&
        append->prev_term <= message.term && !CAUSEWAY_BUG(kVoteDespiteLoss)) {
        owed_ = std::max(owed_, LogEnd{append->prev_term, append->prev_index});
    }
    raft_.step(std::move(message));
}

void Replica::close_entry() {
    if (entry_.empty()) {
        return;
    }
    steps_.close(entry_);
    closed_.push_back(SharedBytes::take(std::exchange(entry_, {})));
}

std::string& Replica::open_entry(SetMs now) {
    if (entry_.size() >= options_.entry_bytes_max ||
        entry_commands_ >= options_.entry_commands_max || entry_is_costly()) {
        close_entry();
    }
    if (entry_.empty()) {
        begin_entry(now, entry_);
        ++last_entry_;
        entry_commands_ = 0;
        entry_cost_ = 0;
    }
    ++entry_commands_;
    return entry_;
}

std::uint64_t Replica::take_number(const raft::Entry& committed) {
    if (numbers_.empty() || numbers_.front().first != committed.index ||
        committed.term != serving_term_) {
        return 0;
    }
    const std::uint64_t number = numbers_.front().second;
    numbers_.pop_front();
    return number;
}

SetMs Replica::stamp(MonoMs mono_ms, std::uint64_t wall_ms) {
    if (stamp_base_ == 0) {
        const SetMs passed = set_time_ + (mono_ms - std::min(mono_ms, observed_at_));
        stamp_base_ = std::max<SetMs>(passed, wall_ms);
        stamp_mono_ = mono_ms;
    }
    return stamp_base_ + (mono_ms - stamp_mono_);
}

std::size_t Replica::waiting_bytes() const {
    std::size_t bytes = entry_.size();
    for (const SharedBytes& closed : closed_) {
        bytes += closed.size();
    }
    return bytes;
}

void Replica::drain(bool held) {
    // Proposing and performing feed each other: a one-voter group commits by messages to itself.
    if (!held) {
        propose_waiting();
    }
    while (raft_.has_ready()) {
        perform_ready();
    }
    update_role();
}

// Commands that arrived while the last append was under way become one entry.
void Replica::propose_waiting() {
    if (!serving_ || (entry_.empty() && closed_.empty()) ||
        appended_seq_ - durable_seq_ >= options_.appends_max) {
        return;
    }
    close_entry();
    std::size_t proposed = 0;
    while (proposed < closed_.size()) {
        const auto index = raft_.propose(closed_[proposed]);
        if (!index) {
            break;  // the window is full: again when something was applied
        }
        steps_.proposed(*index, closed_[proposed].view());
        ++proposed;
        numbers_.emplace_back(*index, last_entry_ - closed_.size() + proposed);
    }
    closed_.erase(closed_.begin(), closed_.begin() + static_cast<std::ptrdiff_t>(proposed));
}

// The order of the fields of raft::Ready is the order of what is done here.
void Replica::perform_ready() {
    raft_.ready(ready_);
    for (const raft::Message& message : ready_.messages) {
        if (message.to == raft_.id()) {
            raft_.step(message);
        } else if (std::holds_alternative<raft::InstallSnapshot>(message.body)) {
            ports_.send_snapshot(options_.group, message);
        } else {
            ports_.send(options_.group, message);
        }
    }
    if (ready_.must_append) {
        wal::Batch batch;
        batch.group = options_.group;
        batch.truncate_from = ready_.truncate_from;
        if (ready_.snapshot) {
            batch = snapshot_batch(options_.group, *ready_.snapshot);
            batch.truncate_from = ready_.truncate_from;
            installing_ = std::move(ready_.snapshot);
            ports_.install(options_.group, *installing_);
        }
        batch.entries.reserve(ready_.entries_to_append.size());
        for (raft::Entry& entry : ready_.entries_to_append) {
            steps_.appending(ready_.append_seq, entry);
            batch.entries.push_back(wal::Entry{entry.index, entry.term,
                                               static_cast<std::uint8_t>(entry.kind),
                                               std::move(entry.payload)});
        }
        if (ready_.hard_state) {
            batch.hard_state = SharedBytes::take(encode_hard_state(*ready_.hard_state));
        }
        appended_seq_ = ready_.append_seq;
        append(ready_.append_seq, std::move(batch));
    }
    // They wait for the fsync. The leader's own acknowledgement is one, and with it every PUBACK.
    for (raft::Message& message : ready_.messages_after_append) {
        held_.push_back(Held{ready_.append_seq, std::move(message)});
    }
    if (!ready_.committed_entries.empty()) {
        ports_.apply(options_.group, std::exchange(ready_.committed_entries, {}));
    }
    release_messages();
}

// A log that speaks of a state which is not there yet would be believed after a crash.
void Replica::append(std::uint64_t seq, wal::Batch batch) {
    if (installing_) {
        deferred_.emplace_back(seq, std::move(batch));
    } else {
        ports_.append(options_.group, seq, std::move(batch));
    }
}

void Replica::on_installed() {
    CW_CHECK(installing_.has_value());
    installing_.reset();
    for (auto& [seq, batch] : std::exchange(deferred_, {})) {
        ports_.append(options_.group, seq, std::move(batch));
    }
}

void Replica::on_append_done(std::uint64_t seq) {
    durable_seq_ = std::max(durable_seq_, seq);
    steps_.durable(seq);
    raft_.on_append_done(seq);
    release_messages();
}

void Replica::release_messages() {
    std::size_t released = 0;
    while (released < held_.size() && (held_[released].seq <= durable_seq_ ||
                                       leaves_early(held_[released].message, raft_.id()))) {
        raft::Message message = std::move(held_[released].message);
        ++released;
        if (message.to == raft_.id()) {
            raft_.step(std::move(message));
        } else {
            ports_.send(options_.group, message);
        }
    }
    held_.erase(held_.begin(), held_.begin() + static_cast<std::ptrdiff_t>(released));
}

void Replica::on_applied(Index index) {
    if (index > applied_) {
        apply_watch_.on_progress();
    }
    applied_ = index;
    raft_.on_apply_done(index);
}

void Replica::update_role() {
    const bool serving = raft_.takes_commands() && !lacks_time();
    const bool again = serving && serving_ && raft_.term() != serving_term_;
    if (serving == serving_ && !again) {
        return;
    }
    if (serving_) {
        // What was not proposed is sent again by its streams to the next leader.
        serving_ = false;
        entry_.clear();
        steps_.abandon();
        closed_.clear();
        numbers_.clear();
        stamp_base_ = 0;
        ports_.on_role(options_.group, false);
    }
    if (serving) {
        serving_ = true;
        serving_term_ = raft_.term();
        ports_.on_role(options_.group, true);
    }
}

bool Replica::hand_over() {
    const raft::Status status = raft_.status();
    NodeId best;
    Index match;
    for (const raft::PeerStatus& peer : status.peers) {
        if (peer.id != raft_.id() && status.configuration.has_voter(peer.id) &&
            (!best || peer.match > match)) {
            best = peer.id;
            match = peer.match;
        }
    }
    return best && transfer_leadership(best);
}

std::optional<wal::Batch> Replica::compact(Index upto) {
    if (upto <= raft_.status().compacted || upto > applied_) {
        return std::nullopt;
    }
    // Until the log says that a change of members is committed, a start needs the one before it.
    if (raft_.configuration_index() > applied_) {
        return std::nullopt;
    }
    wal::Batch batch;
    batch.group = options_.group;
    batch.compaction = wal::CompactionPoint{upto, raft_.log().term_at(upto).value_or(Term{})};
    // The entry it came with may be among those that are forgotten. A new replica knows none yet.
    if (raft_.configuration_index() <= upto && !raft_.configuration().voters.empty()) {
        batch.configuration = raft::encode(raft_.configuration());
    }
    raft_.compact(upto);
    return batch;
}

std::string encode_hard_state(const raft::HardState& state) {
    std::string out;
    flat::write(state, out);
    return out;
}

bool decode_hard_state(std::string_view in, raft::HardState& out) {
    return flat::read_exactly(in, out);
}

}  // namespace causeway::replica
