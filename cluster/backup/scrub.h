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
#include "cluster/members/control.h"
#include "core/wal/writer.h"

namespace causeway::node {

class Scrub {
public:
    // All of these must outlive the Scrub.
    struct Dependencies {
        Core& core;
        Control& control;
        NodePorts& ports;
        wal::Writer& writer;
        const BackupSource& backups;
        // Stores all that is applied, calls Store::rewrite_files(), and answers on the core loop.
        std::function<void(std::function<void(const Result<>&)>)> rewrite_store;
    };
    explicit Scrub(Dependencies node) : node_(std::move(node)) {}

    // `upto` has an index for each group, the control group first. Effect: takes the next step to
    // remove from the disk what the entries up to `upto` have replaced. `take` gets a text that
    // says what the scrub waits for, or an empty one when it is done. Call again until then.
    void advance(const std::vector<std::uint64_t>& upto,
                 absl::AnyInvocable<void(std::string)> take);

private:
    enum class Stage : std::uint8_t { kApplying, kRewriting, kCompacting, kRetiring };

    // Returns what the scrub waits for. `behind` is a set that has yet to apply its target, or 0.
    std::string run_stage(GroupId behind);
    [[nodiscard]] std::string reason_to_wait(GroupId behind) const;
    void rewrite_store();
    // Compacts the logs. Returns true once the log and DATA/control begin after the targets.
    bool compact_logs();

    Dependencies node_;
    std::vector<std::uint64_t> targets_;
    Stage stage_ = Stage::kApplying;
    std::string failure_;  // Why the last rewrite of the store failed. It is retried at retry_at_.
    MonoMs retry_at_ = 0;
};

}  // namespace causeway::node
