// What a node says of itself and of the groups it holds when another asks: the answer to the call
// «report». The leader of the control group acts on it, and `causeway cluster status` shows it.
// Plain data; pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/control/model.h"
#include "cluster/sets/prefix_sampler.h"
#include "core/base/seeded_bug.h"
#include "core/message/split.h"
#include "core/replica/replica.h"

namespace causeway::node {

// A member of a group as the leader knows it.
struct MemberReport {
    NodeId id;
    Index match;             // its log is the leader's up to here
    bool caught_up = false;  // close to the leader's end
    bool refilled = false;   // by a snapshot that is under way
    bool heard = false;      // the leader's node hears it
    MonoMs behind_ms = 0;    // raft::Progress::behind_ticks()
    bool operator==(const MemberReport&) const = default;
};

struct GroupReport {
    GroupId group;
    bool leads = false;
    NodeId leader;  // as far as known
    Term term;
    Index commit;
    Index applied;
    Index last;
    Index configuration_at;  // where the configuration in force came with
    bool settled = false;    // raft::Raft::configuration_settled(), on the leader
    std::vector<NodeId> voters;
    std::vector<NodeId> learners;
    std::vector<MemberReport> members;  // on the leader only
    std::uint32_t level = 0;            // at which this replica performs entries
    struct Delay {
        MonoMs stuck_ms = 0;             // replica::Replica::stuck_ticks()
        bool declines_transfer = false;  // replica::Replica::declines_transfer()
        bool operator==(const Delay&) const = default;
    } delay{};
    SplitStatus split{};                // as this replica has applied it
    // Thousandths of the last seconds that the busier thread of its lane spent on this replica.
    std::uint32_t load = 0;
    std::uint64_t bytes = 0;  // of its table, about
    std::uint32_t lane = 0;
    struct Mirror {
        std::uint64_t copied_bytes = 0;  // by this process, to found it and to other replicas
        bool stranded = false;           // no replica of its parent has the entries that it needs
        bool operator==(const Mirror&) const = default;
    } mirror{};
    std::vector<PrefixLoad> prefixes{};  // on the leader only: PrefixSampler::hot_prefixes()
    bool operator==(const GroupReport&) const = default;
};

// A replica of `partner` holds messages for `set`.
struct CoverReport {
    GroupId partner;
    GroupId set;
    bool operator==(const CoverReport&) const = default;
};

struct NodeReport {
    NodeId id;
    std::string name;
    std::string version;  // of the program
    std::uint64_t boot = 0;
    bool disk_low = false;
    Index control_applied;           // of the control state it knows
    std::uint64_t rules_active = 0;  // version its router evaluates; 0: its own files
    std::vector<GroupReport> groups;
    std::uint32_t level = 0;         // the highest that its program knows
    std::uint32_t level_marked = 0;  // its data directory takes no program below this
    // For so long this node keeps the way back open; nullopt: until an operator says otherwise.
    std::optional<MonoMs> finish_in_ms;
    std::uint32_t lanes = 1;
    std::uint32_t voters_per_set = 0;           // in its configuration
    std::optional<std::uint64_t> room_bytes{};  // free on its disk above the reserve
    std::string zone{};                         // in its configuration
    bool leaving = false;                       // It is about to stop, and should lead nothing.
    bool log_stalls = false;                    // A write has waited for over a second.
    std::vector<CoverReport> covers{};
    // The log's writes since the process began, and how long they took with their fsyncs.
    struct LogWrites {
        std::uint64_t count = 0;
        std::uint64_t us = 0;
        bool operator==(const LogWrites&) const = default;
    } log_writes{};
    bool operator==(const NodeReport&) const = default;
};

std::string encode(const NodeReport& report);
// nullopt: damaged. Fields not known are skipped.
std::optional<NodeReport> decode_report(std::string_view bytes);
// nullopt: the bytes are malformed, or are the report of another node.
std::optional<NodeReport> decode_report_of(NodeId node, std::string_view bytes);

// A member is close to the leader's end when it holds the configuration in force, and so all that
// was there when it came, and no more entries than this are missing.
inline constexpr std::uint64_t kCaughtUpEntries = 256;

// A replica that is behind or stuck for so long needs a person. Elections, a busy disk and a refill
// after a short absence take less.
inline constexpr MonoMs kTroubleMs = 10'000;
inline constexpr MonoMs kTickMs = 10;

// A learner that is sent a snapshot is expected to take long, and nothing depends on it yet.
[[nodiscard]] bool stays_behind(const GroupReport& leader, const MemberReport& member);

// `hears(NodeId)` says of a member whether this node hears it.
template <typename Hears>
GroupReport report_of(GroupId group, const replica::Replica& replica, Hears hears) {
    const raft::Status raft = replica.status();
    GroupReport report;
    report.group = group;
    report.leads = replica.raft().leads();
    report.leader = raft.soft_state.leader;
    report.term = raft.term;
    report.commit = raft.commit;
    report.applied = raft.applied;
    report.last = raft.last;
    report.delay.stuck_ms = replica.stuck_ticks() * kTickMs;
    report.delay.declines_transfer = replica.declines_transfer();
    report.configuration_at = replica.raft().configuration_index();
    report.settled = replica.raft().configuration_settled();
    report.voters.assign(raft.configuration.voters.begin(), raft.configuration.voters.end());
    report.learners.assign(raft.configuration.learners.begin(), raft.configuration.learners.end());
    if (!report.leads) {
        return report;
    }
    for (const raft::PeerStatus& peer : raft.peers) {
        const bool self = peer.id == replica.raft().id();
        const bool refilled = !self && peer.state == raft::ProgressState::kSnapshot;
        const bool close =
            peer.match.value() + kCaughtUpEntries >= raft.last.value() &&
            (peer.match >= report.configuration_at || CAUSEWAY_BUG(kPromoteEmptyLearner));
        report.members.push_back(MemberReport{peer.id, self ? raft.last : peer.match,
                                              self || (!refilled && close), refilled,
                                              self || hears(peer.id), peer.behind_ticks * kTickMs});
    }
    return report;
}

}  // namespace causeway::node
