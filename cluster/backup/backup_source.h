// Supplies one node's data for backups. On request of the node that takes a cut (backup_taker.h) it
// pauses the sets that it leads for a moment, keeps their state of that moment, and hands it out
// piece by piece. Between incremental backups, and for a second campus, it keeps the log from being
// compacted.
//
// Core loop. Pieces are read on a thread of its own, so that apply does not wait for them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "cluster/backup/backup_parts.h"
#include "cluster/members/control.h"
#include "core/io/loop.h"
#include "core/replica/apply_thread.h"
#include "core/store/store.h"

namespace causeway::node {

// The method name of backup calls between nodes. The body of such a call is a CutRequest.
inline constexpr std::string_view kBackupRpcMethod = "backup";
// An open cut keeps the store from freeing overwritten rows, so an idle cut is dropped.
inline constexpr MonoMs kCutIdleTimeoutMs = 120'000;
inline constexpr std::size_t kOpenCutsMax = 8;

using CutReplyCallback = absl::AnyInvocable<void(Result<std::string>)>;

class BackupSource {
public:
    // All of these must outlive the BackupSource.
    struct Dependencies {
        Core& core;
        Control& control;
        io::Loop& loop;
        std::function<replica::ApplyThread&(GroupId)> apply_thread_of;
        store::Store& store;
        const wal::Log& log;
        wal::Disk& data_directory;
        std::string node_name;
        std::uint64_t retained_log_bytes_max = 0;  // A larger log retains no entries for backups.
    };
    // The constructor reads a file, so call it before the loop runs.
    explicit BackupSource(Dependencies node);

    void set_rule_and_audit_files(RuleAndAuditFiles files) { backup_files_ = std::move(files); }
    // Executes the request. kRead is answered with u64 next_position and the piece, the others
    // with this node's part of the cut. `answered` may be called before this returns.
    void handle_request(const CutRequest& request, CutReplyCallback answered);
    // Drops a cut that has been idle for kCutIdleTimeoutMs.
    void on_tick();
    [[nodiscard]] bool has_open_cuts() const { return !open_cuts_.empty(); }
    // Returns the index up to which the set's log may be compacted. Call it on the set's lane.
    [[nodiscard]] Index compaction_limit_for_backups(const SetReplica& held, bool disk_low) const;

private:
    struct ApplyPauseGate;
    struct PendingApplyPause;
    struct OpenCut {
        CutRequest open_request;
        MonoMs last_used_at = 0;
        std::shared_ptr<ApplyPauseGate> pause_gate;
        std::shared_ptr<PartReadersByName> parts =
            std::make_shared<PartReadersByName>();  // for reader_thread_ only
    };

    void open_cut(const CutRequest& request, CutReplyCallback answered);
    void pause_apply_of_led_sets(OpenCut& share, CutReplyCallback answered);
    void pause_apply_on_lane(Lane& lane, const std::shared_ptr<PendingApplyPause>& holding);
    void update_incremental_backup_expected();
    Result<std::string> capture_control_and_resume_apply(OpenCut& share);
    void read_piece(const OpenCut& share, const CutRequest& request, CutReplyCallback answered);
    void save_incremental_base(const CutRequest& request, CutReplyCallback answered);
    void discard_open_cut(const std::string& id);
    void add_part(std::shared_ptr<PartReadersByName> parts, std::string name,
                  BackupPartReader part);
    void run_on_reader_thread(absl::AnyInvocable<Result<std::string>()> task,
                              CutReplyCallback answered);
    // Returns the index at which the last incremental backup ended, or 0 if the log begins later.
    [[nodiscard]] std::uint64_t last_backup_index(const SetReplica& held) const;

    Dependencies dependencies_;
    RuleAndAuditFiles backup_files_;
    mutable std::mutex mutex_;  // It guards the next two members; only the core loop writes them.
    CutRequest incremental_base_request_;
    bool incremental_backup_expected_ = false;
    std::map<std::string, OpenCut> open_cuts_;
    std::size_t pending_reader_tasks_ = 0;
    replica::ApplyThread reader_thread_;  // This thread has no sets, and only runs tasks.
};

}  // namespace causeway::node
