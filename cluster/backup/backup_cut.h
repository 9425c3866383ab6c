// A cut: the state of every set of a cluster at one instant, which a backup then copies at leisure
// (docs/decisions/0024-backup.md). This file has the messages about a cut, as values and as bytes
// (docs/formats/backup.md), and the check that a cut is consistent. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::node {

// Each record lists its members in each(), with their tags on the wire and their keys in JSON.

// The item counts of the peer channels between a set and another set, one in each direction.
struct PeerChannelItemCounts {
    std::uint64_t other_set = 0;
    std::uint64_t items_queued = 0;        // The items that this set has queued for the other.
    std::uint64_t items_acknowledged = 0;  // Those of them that the other set has confirmed.
    std::uint64_t items_received = 0;      // The other set's items that this set has applied.

    bool operator==(const PeerChannelItemCounts&) const = default;
    template <typename Self, typename Visit>
    static void each(Self& self, Visit visit) {
        visit(1, "set", self.other_set);
        visit(2, "made", self.items_queued);
        visit(3, "acked", self.items_acknowledged);
        visit(4, "accepted", self.items_received);
    }
};

// How many sessions, messages and devices a set holds. A restore must arrive at the same numbers.
struct CutContentCounts {
    std::uint64_t format_level = 0;
    std::uint64_t sessions = 0;
    std::uint64_t subscriptions = 0;
    std::uint64_t inbox_messages = 0;
    std::uint64_t retained_messages = 0;
    std::uint64_t queue_messages = 0;
    std::uint64_t outbox_messages = 0;
    std::uint64_t devices = 0;
    std::vector<PeerChannelItemCounts> peer_channels;

    bool operator==(const CutContentCounts&) const = default;
    template <typename Self, typename Visit>
    static void each(Self& self, Visit visit) {
        visit(1, "level", self.format_level);
        visit(2, "sessions", self.sessions);
        visit(3, "subscriptions", self.subscriptions);
        visit(4, "inbox_messages", self.inbox_messages);
        visit(5, "retained_messages", self.retained_messages);
        visit(6, "queue_messages", self.queue_messages);
        visit(7, "outbox_messages", self.outbox_messages);
        visit(8, "devices", self.devices);
        visit(9, "streams", self.peer_channels);
    }
};

struct SetInBackupCut {
    std::uint64_t set = 0;          // 0: the control group
    std::uint64_t leader_node = 0;  // in `term`
    std::uint64_t term = 0;
    std::vector<std::uint64_t> voters;
    std::uint64_t index = 0;                   // the last entry that is in the cut
    std::uint64_t incremental_base_index = 0;  // The entries after it are saved; if 0, the state.
    CutContentCounts content;
    std::uint64_t set_count = 0;  // the number of sets as this set knows it; 0 in an old backup

    template <typename Self, typename Visit>
    static void each(Self& self, Visit visit) {
        visit(1, "set", self.set);
        visit(2, "node", self.leader_node);
        visit(3, "term", self.term);
        visit(4, "voters", self.voters);
        visit(5, "index", self.index);
        visit(6, "since", self.incremental_base_index);
        visit(7, "content", self.content);
        visit(8, "layout", self.set_count);
    }
};

// A file that belongs to a single node, such as "nodes/n1/audit/audit-00000001.jsonl".
struct NodeFileInCut {
    std::uint64_t node = 0;
    std::string name;

    template <typename Self, typename Visit>
    static void each(Self& self, Visit visit) {
        visit(1, "node", self.node);
        visit(2, "name", self.name);
    }
};

// A cut of the whole cluster, or one node's share of it.
struct BackupCut {
    std::string id;
    std::string cluster_id;
    std::uint64_t taken_at_wall_ms = 0;
    std::uint64_t paused_ms = 0;       // the longest time that sets were paused for the cut
    std::vector<SetInBackupCut> sets;  // In a whole cut they ascend from set 0.
    std::vector<NodeFileInCut> files;
    std::vector<std::string> missing_nodes;  // nodes whose files are not in the cut

    template <typename Self, typename Visit>
    static void each(Self& self, Visit visit) {
        visit(1, "id", self.id);
        visit(2, "cluster", self.cluster_id);
        visit(3, "at_ms", self.taken_at_wall_ms);
        visit(4, "held_ms", self.paused_ms);
        visit(5, "sets", self.sets);
        visit(6, "files", self.files);
        visit(7, "missing_nodes", self.missing_nodes);
    }
};

enum class CutRequestKind : std::uint8_t { kOpen = 1, kPause, kResume, kRead, kKeepAlive, kEnd };

struct CutRequest {
    CutRequestKind kind{};
    std::string cut_id;
    // kOpen: incremental backups will follow. kEnd: the backup is complete; keep the log after it.
    bool keep_log_for_incremental = false;
    std::string base_backup_id;                    // kOpen; empty for a full backup
    std::string part_name;                         // kRead
    std::uint64_t piece_position = 0;              // kRead: next_position of the previous piece
    std::vector<std::uint64_t> last_index_by_set;  // kEnd; 0: no such set

    template <typename Self, typename Visit>
    static void each(Self& self, Visit visit) {
        visit(1, "step", self.kind);
        visit(2, "id", self.cut_id);
        visit(3, "keep_log", self.keep_log_for_incremental);
        visit(4, "base", self.base_backup_id);
        visit(5, "part", self.part_name);
        visit(6, "at", self.piece_position);
        visit(7, "indexes", self.last_index_by_set);
    }
};

struct RuleAndAuditFiles {
    struct RuleFile {
        std::string relative_path;
        std::string text;
    };
    std::vector<RuleFile> rule_files;  // the node's own rule folder, while it evaluates those rules
    std::string audit_dir;
};

std::string encode(const BackupCut& cut);
std::string encode(const CutRequest& request);
// These return false if the bytes are damaged. They skip unknown fields.
bool decode(std::string_view bytes, BackupCut& out);
bool decode(std::string_view bytes, CutRequest& out);

const SetInBackupCut* find_set(const BackupCut& cut, std::uint64_t set);
// Returns the name of the set's part in a backup: "control", "sets/3/state" or "sets/3/log".
std::string part_name_of(const SetInBackupCut& set);
// Returns a node's folder in a backup, such as "nodes/n1". Slashes in the name are escaped.
std::string folder_of_node(std::string_view name);

// Checks that `sets` are the control group and all sets of one layout, and that every peer channel
// between two of them continues without a gap and without a number that is used twice.
Result<> check_cut_consistency(const std::vector<SetInBackupCut>& sets);

}  // namespace causeway::node
