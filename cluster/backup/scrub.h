// Removes overwritten values from one node's disk. After values have been sealed anew, their old
// bytes are still in the store's files, in DATA/control and in the log's segments, spare ones
// included (docs/decisions/0044-sealing.md). A scrub's progress is not durable: after a crash it is
// requested again, and starts over.
//
// Core loop.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cluster/backup/backup_source.h"
#include "core/wal/writer.h"

namespace causeway::node {

class OverwrittenValueScrub {
public:
    // All of these must outlive this object.
    struct Dependencies {
        Core& core;
        Control& control;
        NodePorts& ports;
        wal::Writer& writer;
        const BackupSource& backups;
        // Stores all that is applied, calls Store::rewrite_files(), and answers on the core loop.
        std::function<void(std::function<void(const Result<>&)>)> rewrite_store;
    };
    explicit OverwrittenValueScrub(Dependencies node) : dependencies_(std::move(node)) {}

    // `target_indexes` has a log index for the control group and then each set. This takes the next
    // step to remove from the disk what the entries up to `target_indexes` have replaced. `take`
    // gets a text that says what the scrub waits for, or an empty one when it is done. Call again
    // until then.
    void advance(const std::vector<std::uint64_t>& target_indexes,
                 absl::AnyInvocable<void(std::string)> take);

private:
    enum class Stage : std::uint8_t {
        kAwaitingApply,
        kRewritingStore,
        kCompactingLogs,
        kRetiringSegments
    };

    // Returns what the scrub waits for. `behind` is a set that has yet to apply its target, or 0.
    std::string run_current_stage(GroupId behind);
    [[nodiscard]] std::string reason_to_wait(GroupId behind) const;
    void rewrite_store();
    // Compacts the logs. Returns true once the log and DATA/control begin after the targets.
    bool compact_logs();

    Dependencies dependencies_;
    std::vector<std::uint64_t> target_indexes_;
    Stage stage_ = Stage::kAwaitingApply;
    std::string rewrite_error_;  // It is empty unless the last rewrite failed.
    MonoMs rewrite_retry_at_ = 0;
};

}  // namespace causeway::node
