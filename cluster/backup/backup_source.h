// One node's share in backups. On request of the node that takes a cut (backup_taker.h) it pauses
// the sets that it leads for a moment, keeps their state of that moment, and hands it out piece by
// piece. Between incremental backups, and for a second campus, it keeps the log from being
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
inline constexpr std::string_view kBackupMethod = "backup";
// A cut keeps the store from freeing what is overwritten, so one that nobody reads is given up.
inline constexpr MonoMs kCutIdleMs = 120'000;
inline constexpr std::size_t kCutsMax = 8;

using CutAnswered = absl::AnyInvocable<void(Result<std::string>)>;

class BackupSource {
public:
    // All of these must outlive the BackupSource.
    struct Of {
        Core& core;
        Control& control;
        io::Loop& loop;
        std::function<replica::ApplyThread&(GroupId)> apply_of;
        store::Store& store;
        const wal::Log& log;
        wal::Disk& files;
        std::string name;                  // of the node
        std::uint64_t kept_bytes_max = 0;  // a log that is larger keeps nothing for backups
    };
    // Reads a file, so construct it before the loop runs.
    explicit BackupSource(Of node);

    void set_files(BackupFiles files) { files_ = std::move(files); }
    // Effect: executes the request's step. kRead is answered with u64 next and the piece, other
    // steps with this node's share of the Cut. `answered` may be called before take() returns.
    void take(const CutRequest& request, CutAnswered answered);
    // Effect: gives up cuts that are idle.
    void on_tick();
    [[nodiscard]] bool busy() const { return !shares_.empty(); }
    // The index up to which the set's log may be compacted. Call it on the set's lane.
    [[nodiscard]] Index compaction_limit(const SetReplica& held, bool disk_low) const;

private:
    struct Gate;
    struct Holding;
    struct Share {
        CutRequest opened;
        MonoMs used_at = 0;
        std::shared_ptr<Gate> gate;
        std::shared_ptr<CutParts> parts = std::make_shared<CutParts>();  // reader thread only
    };

    void open(const CutRequest& request, CutAnswered answered);
    void hold(Share& share, CutAnswered answered);
    void hold_lane(Lane& lane, const std::shared_ptr<Holding>& holding);
    void note_shares();
    Result<std::string> release(Share& share);
    void read(const Share& share, const CutRequest& request, CutAnswered answered);
    void mark(const CutRequest& request, CutAnswered answered);
    void drop(const std::string& id);
    void add_part(std::shared_ptr<CutParts> parts, std::string name, CutPart part);
    void on_reader(absl::AnyInvocable<Result<std::string>()> task, CutAnswered answered);
    // The index at which the last incremental backup ended, if the log reaches back to it; else 0.
    [[nodiscard]] std::uint64_t marked(const SetReplica& held) const;

    Of node_;
    BackupFiles files_;
    mutable std::mutex mutex_;  // Guards the next two, which only the core loop writes.
    CutRequest mark_;           // the kEnd of the last incremental backup
    bool mark_comes_ = false;
    std::map<std::string, Share> shares_;
    std::size_t tasks_ = 0;
    replica::ApplyThread reader_;  // without sets: it only runs tasks
};

}  // namespace causeway::node
