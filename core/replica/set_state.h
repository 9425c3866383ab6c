// The applied side of one replica: its state machine, the last outputs by log index, and, while
// this replica leads, where the outputs of each gateway stream go.
//
// Outputs are a function of the log, so every replica has the same. Each keeps the newest in a
// ring; a gateway loop that lost its leader attaches to the next one with the index it has received
// and is given what is behind it. So no delivery or result hangs on the life of one node.
//
// Deterministic, without thread or I/O of its own. Used by one thread: the apply thread of the set,
// or a simulator.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/message/output.h"
#include "core/raft/types.h"
#include "core/state/machine.h"
#include "core/state/table/peers.h"
#include "core/streaming/captures.h"

namespace causeway::replica {

// A gateway loop, of this node or another.
struct GatewayAddress {
    NodeId node;
    std::uint32_t loop = 0;
    bool operator==(const GatewayAddress&) const = default;
};
// Numbers the tries of a gateway loop to reach a leader; the newest wins.
using Attachment = std::uint64_t;

struct Route {
    GatewayAddress address;
    Attachment attachment = 0;
};

// The answer to ReadPeer.
struct PeerRead {
    GroupId set;
    std::uint64_t after = 0;
    std::vector<state::PeerBatch> batches{};  // none of them is empty
};

// What apply tells the loop that drives the replica.
struct Applied {
    GroupId group;
    // Somebody waits for it: else it is only told how far apply has come.
    bool urgent = false;
    std::uint64_t reign = 0;  // of the last Serve; self_items are of one reign
    Index index;
    SetMs time = 0;
    Calendar calendar;
    SetMs next_timer = 0;  // 0: none
    struct {
        bool any = false;
        bool quiet = false;  // Machine::has_quiet_work()
    } work{};
    StateLimits limits;
    state::DiskBytes disk_use;
    struct {
        state::SubscriberCountChanges widths;  // They count from nothing if `accepted` is set.
        state::PeerItemCostBySet item_costs;
        std::vector<state::UnloggedPeers> unlogged_peers;
        std::uint64_t unlogged_dropped =
            0;                            // QoS 0 without room for other sets, or late for a split
        std::vector<std::string> refused_qos0;  // the ids of clients whose publish had no room
        std::vector<state::UnservedPublish> unserved;
        std::size_t from_peers_done = 0;  // bytes of UnloggedFromPeer, handed out or dropped
        std::vector<PeerRead> peer_reads;
        // Once when it begins to lead: how far it has applied the stream of each other set.
        std::optional<std::map<GroupId, std::uint64_t>> accepted;
        std::uint64_t late_messages = 0;
        SpreadTurn spread_turn = SpreadTurn::kNone;
    } exchange{};
    SplitStatus split;
    CampusStatus campus;
    CoverStatus covers;
    streaming::Captures captures;
    std::vector<CommandResult> leader;  // results of the leader's own commands
    std::vector<state::SelfItem> self_items;
    // What has something new to hand out.
    struct {
        std::vector<std::string> queues;
        std::vector<std::string> sinks;
        std::vector<state::PeerStatus> peers;  // sets there are new items for
    } ready{};
    std::vector<std::string> changed_records;  // keys
    Losses losses;
};

enum class AttachRefusal : std::uint8_t {
    kGap,   // outputs behind the index received are no longer kept
    kDead,  // the stream was declared dead, or never was
};

// The answer to OpenRoute, as in wire::StreamOpened.
struct OpenedStream {
    StreamId stream = 0;
    Index index{};
    std::uint64_t applied = 0;
    std::string layout{};
    std::vector<std::string> spread{};
};

struct ReadRecords;

// Where a SetState puts what it has for others. On its thread.
class SetSink {
public:
    virtual ~SetSink() = default;
    // After each batch; may be moved from. With items of the set's stream to itself it comes before
    // anybody is told of the entry that made them, so that the leader can put them in front of what
    // follows from it.
    virtual void on_applied(Applied& applied) = 0;
    virtual void on_opened(GroupId group, const Route& to, const OpenedStream& opened) = 0;
    virtual void on_welcome(GroupId group, const Route& to, std::uint64_t applied_seq) = 0;
    virtual void on_refused(GroupId group, const Route& to, AttachRefusal why) = 0;
    // One entry's outputs for one stream, or none (null): nothing up to `upto` is missing.
    virtual void on_news(GroupId group, const Route& to, Index upto,
                         std::shared_ptr<const StreamOutputs> outputs) = 0;
    // The same for a slice of QoS 0 publishes.
    virtual void on_unlogged_news(GroupId group, const Route& to, Index upto,
                                  std::shared_ptr<const StreamOutputs> outputs) {
        on_news(group, to, upto, std::move(outputs));
    }
    // True: no slice is handed out now. The sink has SetState::finish() called when that ends.
    [[nodiscard]] virtual bool unlogged_waits(GroupId) const { return false; }
    // True: no entry is applied now. The sink wakes the apply thread when that ends.
    [[nodiscard]] virtual bool entries_wait(GroupId) const { return false; }
    // The answer to ReadRecords.
    virtual void on_records(GroupId group, const Route& to, std::uint64_t question,
                            RecordsFound found) = 0;
    // True: the sink reads the batches of a fetch itself, and gets on_read_plan() for it.
    [[nodiscard]] virtual bool reads_batches() const { return false; }
    // The rows of the plan are committed. Both may be moved from.
    virtual void on_read_plan(GroupId, ReadRecords&, state::RecordReadPlan&) {}
};

// What a SetState is asked to do, in order.
struct ApplyEntries {
    std::vector<raft::Entry> entries;
};
// Framed kPublish commands of one gateway stream, QoS 0: delivered, not logged.
struct ApplyUnlogged {
    StreamId stream = 0;
    SharedBytes frames;
    Term term;                     // in which the leader took them
    std::uint64_t batch = 0;       // for UnloggedFirst
    std::size_t logged_bytes = 0;  // of frames that went into the log instead: credited with these
};
// The batches of QoS 0 up to this number are handed out before the entries that follow.
struct UnloggedFirst {
    std::uint64_t batch = 0;
    // So many slices at most: under an overload of QoS 0, order gives way and the log goes on.
    std::uint32_t slices_left = 64;
};
// The replica began to lead (again), or ceased to.
struct Serve {
    bool serving = false;
    std::uint64_t reign = 0;  // another one each time
};
// The leader applied HELLO for this loop.
struct OpenRoute {
    Route route;
    StreamId stream = 0;
};
struct AttachRoute {
    Route route;
    StreamId stream = 0;
    Index received;  // 0: a child gives all since its birth
};
// Reads items of the stream to another set; the answer is in Applied::peer_reads.
struct ReadPeer {
    GroupId set;
    std::uint64_t after = 0;
    std::uint64_t batch_bytes = 0;
    std::uint64_t batches_max = 1;
    std::uint64_t bytes_max = 0;  // no further batch is begun beyond this
};
// Tells every gateway loop, also those that attach later, whether it may take messages.
struct SetBrake {
    bool shut = false;
    std::string wide_filters{};  // as StreamOutputs has them
};
// A gateway loop reads records of the set it is attached to.
struct ReadRecords {
    Route route;
    std::uint64_t question = 0;  // comes back
    RecordQuery query;
};
// QoS 0 publishes another set has for the connections of this one.
struct UnloggedFromPeer {
    SharedBytes frames;
    std::uint64_t batch = 0;  // for UnloggedFirst
    Term term{};              // in which the leader took them, as it may pass some on
};
// Says to every attached gateway that nothing is missing, so that it knows its leader lives.
struct Beat {};
using Work = std::variant<ApplyEntries, ApplyUnlogged, Serve, OpenRoute, AttachRoute, ReadPeer,
                          ReadRecords, UnloggedFromPeer, UnloggedFirst, Beat, SetBrake>;

struct RingLimits {
    std::size_t bytes_max = 16U << 20;  // 0: only a new child keeps any, until loops have attached
    SetMs age_ms_max = 10'000;  // a gateway that heard nothing for 5 s has given its sessions up
};

// QoS 0 publishes and their deliveries between two looks at what else there is to do: one message
// may be for every session there is.
inline constexpr std::size_t kUnloggedSlice = 4096;
// And so many bytes of them, here and for other sets: what one loop is sent is one frame.
inline constexpr std::size_t kUnloggedSliceBytes = 4U << 20;

// A write to the store costs more than applying a small batch, so the batches of this much set time
// share one. It is no deadline: the last changes of a set that falls idle wait for store().
inline constexpr SetMs kStoreEveryMs = 10;
// The same while the table's batch is small. Most messages are acknowledged sooner, and so never
// reach the store.
inline constexpr SetMs kStoreSmallEveryMs = 250;
// The same while messages flow through inboxes and peer channels, where load keeps them for longer.
inline constexpr SetMs kStoreTransientEveryMs = 2'000;

// Large because the machine, the ring and the attached streams must stand at the same index.
// Applying, attaching and installing a snapshot each move all three.
class SetState {
public:
    // `machine` is loaded.
    SetState(GroupId group, std::unique_ptr<state::Machine> machine, SetSink& sink,
             const RingLimits& limits, std::size_t unlogged_slice = kUnloggedSlice);

    // Effect: the steps of traced messages go there. The log ended at `replayed` when the node
    // started.
    void record_steps(trace::Recorder* recorder, Index replayed) {
        recorder_ = recorder;
        replayed_ = replayed;
    }

    // Effect: `call` runs now and then within costly entries. It may give any set a Beat, and
    // nothing else.
    void on_long_work(std::function<void()> call) { meter_.on_cost_slice_end = std::move(call); }
    // The set has had its turn on the thread, and try_take() applies nothing until finish().
    [[nodiscard]] bool has_had_its_turn() const {
        return meter_.total_cost - finished_at_cost_ >= state::kApplyCostPerSlice;
    }

    void take(Work& work);
    // Effect: the same, but stops before an entry or a slice when the sink says that those wait.
    // False: it has, and `work` holds the rest.
    [[nodiscard]] bool try_take(Work& work);
    // Effect: hands out a slice of the QoS 0 publishes that wait, reports what was applied, and
    // stores it if that is due. Once after each batch of work. True: QoS 0 still waits; call it
    // again soon.
    bool finish();
    // Effect: the table has all that was applied. Only who reads it past the machine needs this,
    // as a flush or a snapshot does. No promise waits for it, because the log has the entries.
    void store();

    // Effect: another state takes the place of this one: a snapshot was installed. What was kept is
    // forgotten.
    void replace(std::unique_ptr<state::Machine> machine);
    // Effect: lets go of the state and its table; nothing but replace() may follow.
    void drop() { machine_.reset(); }

    [[nodiscard]] state::Machine& machine() { return *machine_; }
    [[nodiscard]] bool serving() const { return serving_; }
    [[nodiscard]] std::size_t ring_bytes() const { return ring_bytes_; }

private:
    struct Kept {
        Index index;
        SetMs time = 0;
        std::size_t bytes = 0;
        std::shared_ptr<const StreamOutputs> outputs;
    };

    void apply(const raft::Entry& entry);
    void perform(ApplyEntries& work);
    void perform(ApplyUnlogged& work);
    void perform(Serve& work);
    void perform(OpenRoute& work);
    void perform(AttachRoute& work);
    void perform(ReadPeer& work);
    void perform(ReadRecords& work);
    void perform(UnloggedFromPeer& work);
    void perform(UnloggedFirst& work);
    void perform(Beat&);
    void perform(SetBrake& work);
    void tell_brake(StreamId stream, const Route& route);
    // False: it has stopped, because it is `polite` and the sink says that QoS 0 waits.
    bool hand_out_first(UnloggedFirst& work, bool polite);
    // QoS 0 publishes that were taken and not handed out yet, as many as the gateways' windows let.
    struct Unlogged {
        StreamId stream = 0;  // 0: from another set
        SharedBytes frames;
        Term term;
        std::uint64_t batch = 0;
        std::size_t logged_bytes = 0;
        std::size_t done = 0;        // bytes
        std::uint64_t position = 0;  // of the stream, at this slice
    };
    void perform_unlogged_slice();
    // Returns the bytes it takes, here and for other sets.
    std::size_t publish_unlogged(std::string_view command, const Unlogged& from);
    void drop_unlogged();
    void end_first_unlogged();
    void hand_out_unlogged();
    void hand_out_steps(Index index);
    void hand_out_outputs(Index index, std::string_view entry);
    void report();
    [[nodiscard]] bool store_is_due() const;
    void keep(Index index, std::size_t bytes, const std::shared_ptr<const StreamOutputs>& outputs);
    [[nodiscard]] std::size_t ring_bytes_max() const;
    void trim();
    void forget(const StreamOutputs& outputs, Index index);

    GroupId group_;
    std::unique_ptr<state::Machine> machine_;
    SetSink& sink_;
    RingLimits limits_;
    state::Outputs outputs_;
    state::ApplyCostMeter meter_;
    std::uint64_t finished_at_cost_ = 0;
    std::uint64_t stored_at_cost_ = 0;
    std::optional<Index> before_entry_;  // While an entry is applied, this is the one before it.
    trace::Recorder* recorder_ = nullptr;
    Index replayed_;
    Applied news_;
    streaming::Captures reported_captures_;
    SplitStatus reported_split_ = machine_->split();
    OrderNumber reported_order_;
    CoverStatus reported_covers_;
    std::deque<Unlogged> unlogged_;
    std::size_t unlogged_slice_;
    bool touched_ = false;  // since the last report
    SetMs stored_at_ = 0;
    bool serving_ = false;
    struct {
        bool shut = false;
        std::string slow_readers;
        std::string wide_filters;

        [[nodiscard]] bool holds_any() const { return shut || !slow_readers.empty(); }
    } brake_;
    std::uint64_t reign_ = 0;
    std::map<StreamId, Route> routes_;  // in order: what is sent must not hang on chance
    std::deque<Kept> ring_;
    std::size_t ring_bytes_ = 0;
    // The ring ages only while the set has a leader: loops wait for a set that is covered.
    SetMs leaderless_ms_ = 0;
    bool new_leader_ = false;                       // and no entry of it has a time yet
    Index ring_from_;                               // outputs at or below it were never kept
    absl::flat_hash_map<StreamId, Index> trimmed_;  // newest output of the stream let go
};

}  // namespace causeway::replica
