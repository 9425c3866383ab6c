// Frees the log and the state of replicas that were moved away from this node, and keeps of each
// what makes it safe to come back empty: its term, its vote and where its log ended
// (docs/decisions/0027). It also frees the child of an abandoned split, a replica that is to be
// refilled, and one that leaves no room for the snapshot that it is sent (docs/decisions/0086).
//
// The steps, each durable before the next: the record says "erasing"; the log forgets the set; the
// store erases it; the record says "erased". A node that starts and finds "erasing" does them
// again.
//
// Deterministic; one for each lane, on that lane's loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "cluster/members/coordination.h"
#include "cluster/sets/lane.h"
#include "cluster/sets/recovery.h"
#include "core/base/result.h"

namespace causeway::node {

// Every call returns at once; `done` comes in a later turn.
class DeparturePorts {
public:
    virtual ~DeparturePorts() = default;
    // Effect: appends to the node's log, in order with Ports::append; `done` when it is synced.
    virtual void record(wal::Batch batch, std::function<void()> done) = 0;
    // Effect: ends the apply side of a set that the lane holds no more, after its queued work.
    virtual void close_set(GroupId set) = 0;
    // Effect: durably erases the closed set from the store. `done(false)`: not possible now.
    virtual void erase_state(GroupId set, std::function<void(bool)> done) = 0;
};

class Departures {
public:
    Departures(Lane& lane, DeparturePorts& ports) : lane_(lane), ports_(ports) {}

    // Effect: reads departure records from the recovered log. Before any set opens. Error: damage.
    Result<> recover(const std::vector<wal::GroupSummary>& log);
    // The set was moved away and has not come back: a node that starts must not open it.
    [[nodiscard]] bool is_away(GroupId set) const;
    // The set is or was erased to be refilled here, and not because it has left.
    [[nodiscard]] bool stays(GroupId set) const;
    // For ReplicaOptions::erased.
    [[nodiscard]] replica::LogEnd erased_end(GroupId set) const;
    // A leader has contacted this node about a set that it does not hold. Returns what the empty
    // replica starts with, or nullopt while that is prepared: the leader retries. `to_vote`: the
    // caller is a candidate, which may not know that this voter left, and gets only an erased one.
    std::optional<raft::Start> welcome(GroupId set, bool to_vote = false);

    // Call a few times a second. Effect: goes on with erasures that were interrupted. True: ask all
    // nodes for their reports now, and give those that come to on_reports().
    [[nodiscard]] bool tick(const control::Model& model);
    void on_reports(const Reports& reports);

    // Returns a batch that, appended to a stopped node's log, makes the node erase its replica at
    // the next start. It stays a member, and the leader refills it. Errors: set not in log; damage.
    static Result<wal::Batch> given_up(GroupId set, const std::vector<wal::GroupSummary>& log);
    // The same as erased_end(), from the log of a stopped node. Error: damage.
    static Result<replica::LogEnd> erased_end(GroupId set,
                                              const std::vector<wal::GroupSummary>& log);

    // The number under which the log keeps the record of a set; no set has such a number.
    static constexpr GroupId record_of(GroupId set) {
        return GroupId(set.value() | kRecordGroupBit);
    }

private:
    enum class Stage : std::uint8_t { kInterrupted, kErasing, kErased, kReturning, kBack };
    struct Departure {
        Stage stage = Stage::kInterrupted;
        raft::HardState said;
        replica::LogEnd end;
        // For a replica that is refilled, since no entry names the founding members of a set.
        std::optional<raft::Configuration> members;
        bool stays = false;
    };

    // Whether some replica is being sent a snapshot that may not fit. `again`: even if it was found
    // to fit, should the disk take no more.
    [[nodiscard]] bool may_lack_room(bool again) const;
    void make_room(const Reports& reports);
    void depart(GroupId set, const raft::Raft& raft, bool stays = false);
    void erase(GroupId set);
    void on_erased(GroupId set, bool erased);
    void erase_abandoned(const control::Model& model);
    static wal::Batch record(GroupId set, const Departure& departure, bool erased);
    static Result<Departure> read(GroupId set, const std::vector<wal::GroupSummary>& log);

    Lane& lane_;
    DeparturePorts& ports_;
    std::map<GroupId, Departure> departures_;
    // Replicas that seem to have left, with how many messages each had heard when it was noticed.
    std::map<GroupId, std::uint64_t> suspects_;
    // For each set, the index of the last snapshot that was found to fit or not.
    std::map<GroupId, Index> judged_;
    std::map<GroupId, Index> fitting_;  // the same for those that did fit
    MonoMs looked_at_ = 0;
    bool asking_ = false;
};

}  // namespace causeway::node
