// Builds the store of a new node from the states and logs in backups. The same backups give the
// same tables on every node. Waits for the disk, but not for space on it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/backup/backup_cut.h"
#include "gateway/admin/backup/new_store.h"

namespace causeway::backup {

// The origin of a group's new log: a snapshot at `index` that the nodes 1 … `nodes` all have.
std::string origin_at(std::uint64_t index, std::size_t nodes);

class SetsRestorer {
public:
    // `last`: the cut that the sets are brought to; it must outlive this.
    SetsRestorer(std::string directory, const node::BackupCut& last, std::size_t nodes)
        : store_(std::move(directory), "the backup"), last_(last), nodes_(nodes) {}

    Result<> open(const Fatal& fatal) { return store_.open(fatal); }
    // Effect: takes the next piece of the set's state, or of a log that continues that state.
    Result<> add(const node::SetInBackupCut& set, std::string_view piece, bool last);
    // Effect: the sets are ready for a new cluster, and durable. Error: one does not hold what the
    // backup says.
    Result<> finish(std::optional<std::uint64_t> offset_leap);
    // The slot map, valid after finish(). nullopt: there is one set, and it has never split.
    [[nodiscard]] const std::optional<SlotMap>& slots() const { return slots_; }

private:
    Result<> add_state(const node::SetInBackupCut& set, std::string_view piece, bool last);
    Result<> add_log(std::string_view piece);
    Result<> load(const node::SetInBackupCut& set);

    NewStore store_;
    const node::BackupCut& last_;
    std::size_t nodes_;
    std::optional<SlotMap> slots_;
    // These three belong to the set that is being restored.
    std::unique_ptr<state::SnapshotInstaller> installer_;
    std::unique_ptr<state::Kv> kv_;
    std::unique_ptr<state::Machine> machine_;
};

}  // namespace causeway::backup
