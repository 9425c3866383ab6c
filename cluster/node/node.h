// A node of the core: the write-ahead log, the store, the replicas of the sets it holds, and the
// streams of its gateway loops to every set, here or on other nodes.
//
// Threads: open() on the caller's. Then these are its own: the core loop (the control group and the
// links), the log's writer, and for each lane a loop (Raft, rules, proposing) and an apply thread
// (the state machines; may wait for RocksDB). Public functions say where they may be called.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/members/cluster_view.h"
#include "cluster/sets/disk_forecast.h"
#include "cluster/sets/disk_shares.h"
#include "cluster/sets/queue_declaration.h"
#include "core/base/latency.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/io/loop.h"
#include "core/keyring/keyring.h"
#include "core/message/outbox.h"
#include "core/message/router.h"
#include "core/message/submitter.h"
#include "core/state/machine.h"
#include "core/store/store.h"
#include "core/trace/trace.h"
#include "core/wal/disk.h"
#include "core/wal/log.h"
#include "core/wal/writer.h"

struct ssl_ctx_st;

namespace causeway::campus {
struct Request;
}

namespace causeway::node {

struct AlarmAnnouncement;
struct RuleAndAuditFiles;
struct CutRequest;
struct Vitals;

// One node of the cluster, as every node's configuration names it.
struct Member {
    NodeId id;  // from 1
    std::string name;
    std::string host;
    std::uint16_t port = 0;
};

// The section `campus` of the configuration.
struct CampusOptions {
    std::string name;       // empty: there is no such section
    std::string reference;  // where devices connect to this campus
    std::string host;       // where this node listens for the other campus
    std::uint16_t port = 0;
    std::vector<std::pair<std::string, std::uint16_t>> peers;
    std::uint64_t bytes_per_s = 0;  // that it fetches; 0: no limit
    MonoMs grace_ms = 120'000;      // for devices to come over, before their wills fire
    std::shared_ptr<ssl_ctx_st> server;
    std::shared_ptr<ssl_ctx_st> client;
};

// Large because it is the node's part of the configuration, with a member for each key.
struct NodeOptions {
    std::string data_dir;
    std::string restored_from;  // the id of the backup that it was made from; empty: none
    NodeId self{1};             // of `members`; a node that joined is who it was given to be
    // Those the cluster begins with, this one too, with the ids 1, 2, 3 …, the same list on each;
    // empty: this node alone, or one that joined.
    std::vector<Member> members;
    // Where members may be besides, for a node that joined and finds none.
    std::vector<std::pair<std::string, std::uint16_t>> seeds;
    std::string cluster;             // its name; nodes of another one are refused
    std::string name = "node1";      // of this node, as its certificate has it
    std::string host = "127.0.0.1";  // where other nodes reach it
    std::uint16_t port = 0;
    struct Bind {
        std::string host;
        std::uint16_t port = 0;  // 0: at the address above
    } bind;                      // where it listens for them
    std::string zone;            // empty: none
    // Whether the node is about to stop, so that others should lead. Core loop; may be empty.
    std::function<bool()> is_leaving;
    // Members without the role core are removed after so much silence; 0: never.
    MonoMs gateways_leave_ms = 0;
    // This node is such a member, and may have been removed. Must end the process. Core loop.
    std::function<void(const std::string& line)> cut_off;
    bool gateway = true;  // roles
    bool core = true;
    std::string version;                      // of the program
    std::uint32_t voters_per_set = 3;         // odd
    MonoMs balance_ms = 30'000;               // calm before a leadership moves; 0: they stay
    struct Growth {
        MonoMs after_ms = 0;           // a set that is busy for so long splits; 0: none does
        std::uint32_t hot_load = 700;  // thousandths of a lane from which it is busy
        MonoMs spread_after_ms = 0;    // a prefix that is busy for so long is spread; 0: none is
    } growth;
    MonoMs batch_ms = 7;  // between two beats of batching; 0: nothing is batched
    std::shared_ptr<ssl_ctx_st> link_server;  // certs::make_peer_contexts(); empty: no other nodes
    std::shared_ptr<ssl_ctx_st> link_client;
    CampusOptions campus;
    // A line that the operator should see: a node refused, no room on the disk. Any thread; must
    // not block.
    std::function<void(const std::string& line)> note;
    std::uint32_t level = kLevel;  // the highest that the program knows
    // So long after its start this node agrees that the level rises by itself; 0: never.
    MonoMs finish_upgrade_ms = 3'600'000;
    // The cluster requires a higher level, or a key that `keys` lacks. Must end the process; empty:
    // the node's Fatal does.
    std::function<void(const std::string& line)> too_old;
    std::shared_ptr<keyring::Keyring> keys;  // null: the node has no sealing key
    std::uint32_t sets = 1;                  // that the cluster began with
    std::uint32_t lanes = 1;                 // each gets its threads with its first set
    std::uint32_t link_loops = 0;            // DataDirectory derives it from the lanes
    std::uint64_t random = 1;                // for a new node's identity and the election timeouts
    wal::LogOptions log;
    wal::WriterOptions writer;
    StateLimits limits;
    NodeDiskBudget disk_plan;
    std::uint64_t store_cache_bytes = 32U << 20;
    std::uint64_t store_write_buffer_bytes = 32U << 20;
    int store_files_max = 256;  // that are open at once
    // Publishes are refused while less than this is free on the data directory's file system.
    std::uint64_t disk_reserve_bytes = 256U << 20;
    // The log is compacted below what the store has flushed; a flush is due after so much of
    // either.
    struct Flush {
        std::uint64_t bytes = 256U << 20;
        std::uint32_t interval_s = 20;
    } flush;
    // Entries kept behind that for replicas that come back, where there are others.
    std::uint64_t kept_entries = 20'000;
    // What the log's files are kept on; null: the real disk. For crash tests.
    wal::Disk* disk = nullptr;
    trace::Recorder* recorder = nullptr;  // outlives the node; null: no steps are recorded
};

// A disk failed or lies: nothing can be trusted any more. Called on any thread; must end the
// process.
using Fatal = std::function<void(const std::string& line)>;

struct SetStatus {
    GroupId set;
    bool serving = false;  // led here
    NodeId leader;         // 0: not known
    std::uint64_t term = 0;
    std::uint64_t commit_index = 0;
    std::uint64_t applied_index = 0;
    std::uint64_t compacted_index = 0;
    std::uint64_t last_index = 0;
    bool lacks_time = false;          // leads, and waits until a majority of clocks agrees
    bool receives_snapshot = false;   // it is so far behind that the whole state comes over
    bool stuck = false;               // entries have waited for kTroubleMs, and none was applied
    std::uint64_t bytes = 0;          // of its replica in this node's store, about
    std::uint32_t lane_permille = 0;  // of one thread, lately
    std::uint32_t apply_permille = 0;
};

// The queues of a set as the replica here has them: as they are if it leads, else a little behind.
struct SetQueues {
    GroupId set;
    bool leads = false;
    std::uint64_t term = 0;
    std::uint64_t applied_index = 0;
    std::vector<QueueStatus> queues;
};

struct PeerLink {
    NodeId node;
    std::string name;
    bool out = false;  // our way to it is open
    bool in = false;   // its way to us
    std::uint64_t queued_bytes = 0;
};

struct NodeStatus {
    bool serving = false;  // every set has a leader
    bool disk_low = false;
    BacklogCapacity backlogs;
    std::string founding;    // Founding::why_not_in_cluster()
    bool stands_by = false;  // the other campus serves
    std::vector<SetStatus> sets;
    std::vector<PeerLink> peers;
    std::uint64_t links_refused = 0;  // wrong, expired or unknown certificates, other clusters
    std::uint64_t gateways_down = 0;
    std::uint64_t commands = 0;
    std::uint64_t publishes = 0;
    std::uint64_t unlogged = 0;
    std::uint64_t unlogged_dropped = 0;  // between sets, without room or leader
    std::uint64_t refused_disk = 0;
    std::uint64_t braked_ms = 0;
    wal::WriterStatus log;
    LatencyCounts apply_latency;
    store::StoreStatus store;
    state::Statistics state;       // of the sets led here
    std::uint64_t ring_bytes = 0;  // outputs kept for gateways, of the same
};

enum class OpenFault : std::uint8_t {
    kNotNow,         // a port taken, a disk full: trying again may help
    kConfiguration,  // only another one helps
    kDamage,         // what is on the disk cannot be trusted
};
struct OpenError : Error {
    OpenFault fault = OpenFault::kNotNow;
};

// Large because it is the one door to a node for all other modules. It only passes calls on.
class Node {
public:
    // Effect: recovers log and store and starts the threads. Errors: one line that says what to do.
    // `routers` is called once for each lane. What it returns, `clock` and what `options` points to
    // must outlive the node.
    using Routers = std::function<Router&()>;
    static tl::expected<std::unique_ptr<Node>, OpenError> open(NodeOptions options, Clock& clock,
                                                               const Routers& routers, Fatal fatal);
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    // Effect: what was submitted is committed and applied (bounded by 3 s), the store is flushed,
    // the threads end. Links and loops must still exist. Any thread but the node's own.
    void stop();

    // A gateway loop's way in. Call on that loop's thread, or before it runs; the result must be
    // destroyed after stop().
    std::unique_ptr<Submitter> link(io::Loop& loop, SubmitterEvents& events);

    // The sink loop's way in; same rules.
    std::unique_ptr<Outbox> outbox(io::Loop& loop, GroupId set);
    // The sets, ascending and without mirrors, and their slots, as the control state has them. That
    // hears of a split a moment after the halves. Any thread.
    [[nodiscard]] std::vector<GroupId> sets() const;
    [[nodiscard]] SlotMap slots() const;
    // Effect: `take` is called on `loop` with sets(), now and whenever there are more.
    void watch_sets(io::Loop& loop, absl::AnyInvocable<void(const std::vector<GroupId>&)> take);
    // How many lanes the sets may be spread over, and which of them, from 0, has this set.
    [[nodiscard]] std::size_t lanes() const;
    [[nodiscard]] std::size_t lane_of(GroupId set) const;

    // Effect: the queues exist with these limits once the set serves; repeated whenever the rule
    // set changes. Any thread.
    void declare_queues(const std::vector<QueueDeclaration>& queues);

    // Effect: links to other nodes from now on use these (certs::PeerTls). With `again` whom we
    // trust has changed, and the links of peers that are no longer trusted are closed. Nothing on a
    // node alone. Any thread.
    void set_link_contexts(std::shared_ptr<ssl_ctx_st> server, std::shared_ptr<ssl_ctx_st> client,
                           bool again);
    // The same for the link to the other campus.
    void set_campus_contexts(std::shared_ptr<ssl_ctx_st> server, std::shared_ptr<ssl_ctx_st> client,
                             bool again);

    // Effect: `ready` is called on `loop` with the sorted names of queues that got something to
    // receive, in any set; none: any queue may have. A hint: it may be lost with a connection
    // between nodes. Only while `waiters` is not 0: who counts itself in and then asks a queue
    // finds what is there, and is told of what comes later. Before the first link, or on that loop.
    void watch_queues(io::Loop& loop, std::shared_ptr<const std::atomic<std::size_t>> waiters,
                      absl::AnyInvocable<void(const std::vector<std::string>&)> ready);

    // Effect: `done` runs on any thread, after a turn of every lane and link loop. Any thread.
    void ping(io::Task done);
    // Returns another number than the call before, unless the lane's apply thread is stuck: it has
    // done nothing since, and the store neither works nor looks for space. Any thread.
    std::uint64_t apply_pulse(std::size_t lane);
    // Effect: `take` is called on `loop` with the status. Any thread.
    void status(io::Loop& loop, absl::AnyInvocable<void(NodeStatus)> take);
    // Effect: `take` is called on `loop` with the sets that have a replica here. Any thread.
    void queues(io::Loop& loop, absl::AnyInvocable<void(std::vector<SetQueues>)> take);

    // --- the cluster, any thread; answers on `loop` --------------------------------------------
    // Effect: `take` is called with what this node and those it reaches say of the cluster.
    void view(io::Loop& loop, absl::AnyInvocable<void(ClusterView)> take);
    // Effect: the command is applied by the control group, if it has a leader within 5 s.
    void propose(io::Loop& loop, control::Command command, absl::AnyInvocable<void(Answer)> take);
    // Effect: the set's leader, or that of the control group (0), is asked to hand over to a voter.
    void transfer(io::Loop& loop, GroupId set, NodeId to, absl::AnyInvocable<void(Answer)> take);

    // Effect: `take` is called on `loop` with the rule version the cluster has active, now if there
    // is one and whenever it is another. Version 0 says that the nodes return to their own files.
    void watch_rules(io::Loop& loop, absl::AnyInvocable<void(control::RuleVersion)> take);
    // Effect: `take` is called on `loop` with the documents of the cluster, now and whenever one is
    // changed; what this node knew when it stopped is known at once, also without a leader. Many
    // watchers; before they are destroyed, the node must have stopped. One watcher may pass
    // `caught_up`, which is called when it has the documents of the leader, or after 5 s.
    using SharedDocuments = std::shared_ptr<const control::Documents>;
    void watch_documents(io::Loop& loop, absl::AnyInvocable<void(SharedDocuments)> take,
                         absl::AnyInvocable<void()> caught_up = nullptr);
    // Effect: `take` is called on `loop` with the cluster's format level, now and whenever it
    // rises.
    void watch_level(io::Loop& loop, absl::AnyInvocable<void(std::uint32_t)> take);
    // Effect: the router evaluates this version. A node that does not evaluate the active one does
    // not stand for election.
    void rules_active(std::uint64_t version);

    // --- between the programs of the nodes -----------------------------------------------------
    // For what a node knows beside its sets and says for the whole cluster (gateway/admin/api).
    using Reply = absl::AnyInvocable<void(std::string)>;
    static constexpr std::size_t kReplyBytesMax = 8U << 20;  // so that replies do not fill a link
    // Effect: `answer` is called on `loop` with what another node asks, and replies there, once. A
    // longer reply counts as no answer. One; before the loop runs, or on it. Any thread.
    void answer_nodes(io::Loop& loop,
                      absl::AnyInvocable<void(const std::string& question, Reply reply)> answer);
    // Effect: `take` is called on `loop` with what every other node says, after at most 1 s. Any
    // thread.
    void ask_nodes(io::Loop& loop, std::string question,
                   absl::AnyInvocable<void(std::vector<NodeAnswer>)> take);

    // --- alarms (vitals.h), any thread; answers on `loop` --------------------------------------
    // Unlike status(), it waits for no disk and its cost does not grow with the data.
    void vitals(io::Loop& loop, absl::AnyInvocable<void(const Vitals&)> take);
    // Effect: `take` gets the survey when it has been through the sets led here, and those sets.
    using Surveyed =
        absl::AnyInvocable<void(const state::AlarmSurvey&, const std::vector<GroupId>&)>;
    void survey_queues(io::Loop& loop, const state::AlarmSurvey& survey, Surveyed take);
    // Effect: ConfigurationProposer::propose_alarm_if_newer() of each, which are in ascending order, in its topic's set.
    void announce(const std::shared_ptr<const std::vector<AlarmAnnouncement>>& all);

    // --- sealing (sealed_control.h), any thread; answers on `loop` -----------------------------
    // They follow the cluster's agreement. propose() seals with them, and view() and the watchers
    // are given opened values. The values of the sets are left to those who submit and read them.
    [[nodiscard]] const keyring::Keyring& keys() const;
    // As view(), but sealed values stay sealed.
    void stored_view(io::Loop& loop, absl::AnyInvocable<void(ClusterView)> take);
    // Effect: `take` gets what OverwrittenValueScrub::advance() returns.
    void scrub(io::Loop& loop, std::vector<std::uint64_t> upto,
               absl::AnyInvocable<void(std::string)> take);

    // --- backups (backup_cut.h), any thread ----------------------------------------------------
    // Effect: `take` is called on `loop` with what BackupTaker::take() answers.
    void backup(io::Loop& loop, const CutRequest& request,
                absl::AnyInvocable<void(Result<std::string>)> take);
    void set_backup_files(const RuleAndAuditFiles& files);

    // --- a second campus (cluster/campus/messages.h), any thread; answers on `loop` ------------
    void campus(io::Loop& loop, const campus::Request& request,
                absl::AnyInvocable<void(Result<std::string>)> take);
    // Effect: `take` is called with this campus's role, now and whenever it is another.
    void watch_campus(io::Loop& loop, absl::AnyInvocable<void(control::CampusRole)> take);

    // The boot clock and the wall clock the node runs on.
    [[nodiscard]] Clock& clock() const;
    [[nodiscard]] std::uint64_t id() const;
    // Its number in the cluster.
    [[nodiscard]] NodeId self() const;

private:
    class Runtime;
    explicit Node(std::unique_ptr<Runtime> runtime);
    std::unique_ptr<Runtime> runtime_;
};

}  // namespace causeway::node
