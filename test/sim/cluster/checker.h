// The invariants of the replicated log that only somebody who sees all nodes at once can check
// (docs: "G" in the list of invariants), by their numbers. It keeps its own picture of every log:
// what was handed to the disk, what the disk confirmed, what was applied.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/raft/raft.h"
#include "core/replica/replica.h"
#include "core/wal/log.h"
#include "test/sim/cluster/world.h"

namespace causeway::sim {

struct CheckTotals {
    std::uint64_t leaders = 0;
    std::uint64_t truncations = 0;
    std::uint64_t entries = 0;
    std::uint64_t applied = 0;
    std::uint64_t acknowledged = 0;
    std::uint64_t snapshots = 0;  // installed
    std::uint64_t control_leaders = 0;
    std::uint64_t control_snapshots = 0;
    std::uint64_t refusals_after_loss = 0;  // that reached a leader which counted on the entries
};

class ClusterChecker {
public:
    ClusterChecker(World& world, std::size_t founders, std::uint32_t sets,
                   const raft::Options& limits);

    // The log of a split's child begins behind `index`, with that node as its only voter.
    void founded(NodeId node, GroupId child, Index index);

    // What a node hands to its log, and what its log has confirmed.
    void appending(NodeId node, const wal::Batch& batch);  // INV-log-matching, INV-safe-truncation
    void durable(NodeId node, const wal::Batch& batch);    // INV-vote-kept
    void recovered(NodeId node, GroupId group, const wal::Log& log);  // INV-whole-recovery
    void leads(NodeId node, GroupId group, Term term);  // INV-one-leader, INV-leader-complete
    // It takes commands: only with an entry of its own term applied.
    void serves(NodeId node, GroupId group, Term term, Index applied);
    // INV-true-match, INV-index-order, INV-send-window
    void status(NodeId node, GroupId group, const raft::Status& status);
    // INV-same-state, INV-index-order
    void applying(NodeId node, GroupId group, const raft::Entry& entry);
    // A table, by its hash: when it is flushed, read for a snapshot, or found after a crash
    // (INV-same-state); and one that was installed.
    void table(NodeId node, GroupId group, Index applied, std::uint64_t hash);
    // INV-whole-snapshot
    void snapshot_installed(NodeId node, GroupId group, Index applied, std::uint64_t hash);
    // A message leaves for another node (INV-sync-first, INV-send-window), or is
    // about to be given to a replica (INV-true-match).
    void sending(NodeId node, GroupId group, const raft::Message& message);
    void receiving(const raft::Raft& raft, GroupId group, const raft::Message& message);
    // A device holds the acknowledgement of a message.
    void acknowledged(std::uint64_t id);  // INV-durable-ack

    // The disk has lost the entries behind `last`, which it had confirmed.
    void lost(NodeId node, GroupId group, Index last);
    // Where the log ended before such a loss, until it reaches as far again; else 0.
    [[nodiscard]] replica::LogEnd lacks(NodeId node, GroupId group);
    [[nodiscard]] bool lacks_anything(NodeId node);
    // Of what the disk has confirmed.
    [[nodiscard]] bool holds(NodeId node, GroupId group, replica::LogEnd entry);
    [[nodiscard]] bool ends_at(NodeId node, GroupId group, replica::LogEnd entry);

    // Who holds a group: its configurations that were applied somewhere, by index.
    using Configurations = std::map<Index, raft::Configuration>;
    const Configurations& configurations(GroupId group);
    const raft::Configuration& members(GroupId group) {
        return configurations(group).rbegin()->second;
    }
    [[nodiscard]] const raft::Configuration& founders() const { return founders_; }
    // With what the disk has lost since it confirmed it.
    [[nodiscard]] Index durable_end(NodeId node, GroupId group) {
        return std::max(Index(shadow(node, group).durable.size()), lacks(node, group).index);
    }
    [[nodiscard]] Index applied_end(GroupId group) { return Index(applied_[group].size()); }
    // Called with each new configuration, before it is among them.
    absl::AnyInvocable<void(GroupId, const raft::Configuration&)> on_configuration;

    CheckTotals totals;
    ClusterChecker* other_campus = nullptr;    // whose disks may have what was acknowledged
    std::set<std::uint64_t> given_to_partner;  // ids of messages

private:
    struct Fact {
        Term term;
        std::uint64_t hash = 0;
        std::size_t bytes = 0;  // of the payload
        bool operator==(const Fact&) const = default;
    };
    // A log as it was before it was erased or lost its end, and the node's term then.
    struct Former {
        std::vector<Fact> log;
        Term term;
    };
    // Entries by index - 1.
    struct Shadow {
        std::vector<Fact> log;
        std::vector<Fact> durable;
        std::deque<std::uint64_t> cuts;  // truncations handed over and not confirmed, in order
        Term term;
        NodeId vote;
        bool erasing = false;  // its removal is handed over and not confirmed
        std::vector<Former> formers;
        std::set<std::pair<std::uint64_t, Term>> cut_off;  // were durable, until a leader cut them
        replica::LogEnd lost;
        std::uint32_t refusals = 0;  // since that loss, to leaders that counted on what is lost
    };
    struct Place {
        GroupId group;
        std::uint64_t index = 0;
        Term term;
    };
    Shadow& shadow(NodeId node, GroupId group) { return shadows_[{group, node}]; }
    [[nodiscard]] Term newest_term(GroupId group) const;
    static Fact fact_of(Term term, std::string_view payload, std::uint8_t kind);
    static void cut_durable(Shadow& shadow, std::size_t size);
    static void replace_durable(Shadow& shadow, std::vector<Fact> log);
    static void erase_durable(Shadow& shadow);
    [[nodiscard]] bool confirmed(NodeId node, const Place& place, Term since);
    [[nodiscard]] bool on_majority(const Place& place);
    void check_window(NodeId node, GroupId group, const raft::PeerStatus& peer);
    void check_append(NodeId node, GroupId group, const raft::AppendRequest& request);
    void replacing(NodeId node, const wal::Batch& batch);
    void fail(const char* rule, NodeId node, GroupId group, const std::string& what);
    void note_ids(GroupId group, std::uint64_t index, Term term, std::string_view payload);

    World& world_;
    raft::Options limits_;
    raft::Configuration founders_;
    GroupId last_founding_set_;
    std::map<GroupId, Configurations> configurations_;
    std::map<std::pair<GroupId, NodeId>, Shadow> shadows_;
    // Of every entry ever appended anywhere: its hash, and the term before it (INV-log-matching by
    // induction).
    std::map<std::pair<GroupId, std::pair<std::uint64_t, Term>>, std::pair<std::uint64_t, Term>>
        entries_;
    std::map<std::pair<GroupId, Term>, NodeId> leaders_;
    std::map<GroupId, std::vector<Fact>> applied_;
    // The newest term any node had written down when an entry was applied first: it was committed
    // in that term or before. Never falls.
    std::map<GroupId, std::vector<Term>> applied_under_;
    std::map<std::pair<GroupId, Index>, std::uint64_t> tables_;
    absl::flat_hash_map<std::uint64_t, std::vector<Place>> places_;
};

// The words a message's payload begins with; ids are found in log entries by them.
inline constexpr std::string_view kIdMark = "#cw:";
std::string payload_of(std::uint64_t id);
std::uint64_t id_of(std::string_view payload);  // 0: none

}  // namespace causeway::sim
