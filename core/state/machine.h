// The state machine of a set: apply(entry) -> results and outputs. Deterministic: the same entries
// give the same tables and the same outputs on every replica. Its time is the set time stamped into
// each entry.
//
// Life: constructed over a Kv whose content is some earlier commit; load() rebuilds what lives in
// memory; then apply() for each committed entry after kv.applied(), and commit() now and then.
// Called by core/replica on the set's apply thread only; the Kv may block there.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/message/command.h"
#include "core/message/output.h"
#include "core/message/records.h"
#include "core/message/split.h"
#include "core/shadow/model.h"
#include "core/state/table/context.h"
#include "core/state/table/disk_use.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"
#include "core/state/table/read_plan.h"
#include "core/streaming/captures.h"
#include "core/streaming/model.h"

namespace causeway::state {

class CampusFollower;
struct AlarmSurvey;

// The streams between this set and another one. made = acknowledged + pending + evicted.
struct PeerStatus {
    GroupId set;
    std::uint64_t made = 0;      // the number of the newest item for it
    std::uint64_t acked = 0;     // it has applied them up to here: read on behind this
    std::uint64_t accepted = 0;  // the last item from it that was applied here
    std::uint64_t messages = 0;  // pending
    std::uint64_t bytes = 0;
    std::uint64_t covered_bytes = 0;  // of those
    bool covered = false;             // this set takes publishes in its place now
};

// Heap bytes of what the state keeps in memory, about: sizes of objects and tables, not malloc's
// own.
struct Memory {
    std::uint64_t sessions = 0;       // with their client ids
    std::uint64_t indexes = 0;        // of sessions, by id, client and epoch
    std::uint64_t subscriptions = 0;  // in their sessions
    std::uint64_t trie = 0;           // their filters

    Memory& operator+=(const Memory& other);
};

struct Statistics {
    std::uint64_t sessions = 0;
    std::uint64_t attached = 0;
    std::uint64_t subscriptions = 0;
    std::uint64_t inbox_messages = 0;
    std::uint64_t inbox_bytes = 0;
    std::uint64_t retained_messages = 0;
    std::uint64_t retained_bytes = 0;
    std::uint64_t bodies = 0;
    std::uint64_t records = 0;
    std::uint64_t records_bytes = 0;
    Counters counters;
    std::vector<QueueStatus> queues;
    std::vector<QueueStatus> outboxes;
    struct {
        std::uint64_t held_interests = 0;      // filters other sets want
        std::uint64_t asked_interests = 0;     // filters this set told others it wants
        std::uint64_t waiting_subscribes = 0;  // answered kLater and not settled
        std::uint64_t fences = 0;
    } exchange{};
    std::uint64_t parked_work = 0;
    std::vector<PeerStatus> peers;  // by set
    Memory memory;
    streaming::Totals streams;
    shadow::Totals shadows;
    Losses losses;  // that no operator has cleared
};

// Added as chunk `number` behind those of its parent's table at `followed`, this makes the table of
// a mirror. Precondition: the parent was prepared for the child by then.
[[nodiscard]] std::string mirror_chunk(std::uint64_t number, GroupId child, Index followed);

// The only chunk of the table with which a set begins that a second campus does not have yet.
[[nodiscard]] std::string standby_chunk();

// Large because it is the one door to a set's state. It only passes calls on.
class Machine {
public:
    explicit Machine(Kv& kv);
    ~Machine();
    Machine(const Machine&) = delete;
    Machine& operator=(const Machine&) = delete;

    // Effect: reads the tables. The error names the table that is damaged.
    Result<> load();

    // Effect: performs every command of the entry, in order; appends to `out` one result per
    // numbered command and what follows from them. An empty entry (a new leader's first) changes
    // nothing. Bytes that are no entry give kInvalid results; they never stop the machine.
    void apply(Index index, const SharedBytes& entry, Outputs& out);

    // Effect: delivers a QoS 0 publish to the connections that want it, and names the other sets
    // that have such; changes no state. `owner` holds what the views of `publish` point to.
    // `from_peer`: another set has named this one for it.
    void publish_unlogged(const Publish& publish, const SharedBytes& owner, Outputs& out,
                          bool from_peer = false);

    // Effect: in the place of the entry at `index`, so many numbers of leases and of the items of
    // each queue and outbox are left out. For a restored state: the cluster it was copied from has
    // used them since, and those who saw them would take new messages for old ones.
    // From level 21 on, partitions leap by `offsets`, or else by what they can have taken until the
    // next entry that has a time. Each replica does this by itself, so no clock may have a part.
    void skip_numbers(Index index, std::uint64_t count, std::optional<std::uint64_t> offsets = {});

    // Effect: writes what changed since the last commit, as one step with the last applied index.
    void commit();
    // What commit() would write.
    [[nodiscard]] Kv::Batch batch() const;

    [[nodiscard]] Index applied() const;
    [[nodiscard]] SetMs time() const;
    [[nodiscard]] const Calendar& calendar() const;
    [[nodiscard]] const StateLimits& limits() const;
    [[nodiscard]] SplitStatus split() const;
    [[nodiscard]] CoverStatus covers() const;
    [[nodiscard]] const SpreadRow& spread() const;
    // Null: it is the only set, and has never split. A mirror has its parent's.
    [[nodiscard]] const SetLayout* layout() const;
    // When the next timer is due (0: none): propose kStep then.
    [[nodiscard]] SetMs next_timer() const;
    // Long work is waiting: propose kStep now.
    [[nodiscard]] bool has_work() const;
    // Some of it sends gateways nothing: a quiet kStep does that alone.
    [[nodiscard]] bool has_quiet_work() const;

    // The last command applied of a gateway's stream; nothing: the stream is dead or unknown.
    [[nodiscard]] std::optional<std::uint64_t> stream_position(StreamId id) const;

    // The gateway loops' streams that are not dead, for the leader to watch.
    [[nodiscard]] std::vector<LiveStream> live_streams() const;

    // For the leader's dispatchers. `after` is the last number already taken; at most `bytes_max`
    // bytes, one item at least when there is one.
    [[nodiscard]] std::vector<OutboxItem> read_outbox(std::string_view sink, std::uint64_t after,
                                                      std::uint64_t bytes_max);
    // The same without copies. The views live only during the call.
    using OutboxVisitor = absl::FunctionRef<void(std::uint64_t n, const Item& item)>;
    void read_outbox(std::string_view sink, std::uint64_t after, std::uint64_t bytes_max,
                     OutboxVisitor visit);
    struct OutboxMarks {
        std::uint64_t front = 0;  // No delivery up to this number is owed any more. It may lag.
        std::uint64_t awaited_upto = UINT64_MAX;  // The next set that awaits it waits for these.
    };
    [[nodiscard]] OutboxMarks outbox_marks(std::string_view sink) const;
    [[nodiscard]] std::vector<SelfItem> read_self(std::uint64_t after, std::uint64_t bytes_max);
    // Items of the stream to another set behind `after`; at most 1,024.
    [[nodiscard]] PeerBatch read_peer(GroupId set, std::uint64_t after,
                                      std::uint64_t bytes_max) const;
    // Every other set there was ever something for, or from; ascending.
    [[nodiscard]] std::vector<PeerStatus> peers() const;
    [[nodiscard]] PeerStatus peer(GroupId set) const;
    // At most kRecordScanMax records and about kRecordScanBytes.
    [[nodiscard]] RecordsFound read_records(const RecordQuery& query) const;
    // The same without the batches of a fetch, which the plan only names.
    [[nodiscard]] RecordReadPlan plan_read(const RecordQuery& query) const;
    // The pointer is another one whenever they have changed.
    [[nodiscard]] const streaming::Captures& captures() const;
    [[nodiscard]] Statistics statistics() const;
    [[nodiscard]] DiskBytes disk_use() const;
    // Returns how the wide filters have changed since the last call, or with `all` from nothing.
    [[nodiscard]] SubscriberCountChanges take_width_changes(bool all);
    // Effect: takes the survey one slice further.
    void survey_queues(AlarmSurvey& survey) const;

    [[nodiscard]] const CampusStatus& campus() const;
    // Of an entry behind CampusStatus::kept.
    [[nodiscard]] std::vector<UnappliedCommand> undone_in(Index index) const;
    // Empty: there is no such stream any more.
    [[nodiscard]] std::string stream_name(streaming::Id id) const;
    // A client or an operator has put something into it.
    [[nodiscard]] bool holds_data() const;

private:
    friend class Reconciler;  // reconcile.cc
    friend class BrokenSplit;
    friend class CampusFollower;
    struct Parts;
    std::unique_ptr<Parts> parts_;
    std::unique_ptr<CampusFollower> standby_;
};

}  // namespace causeway::state
