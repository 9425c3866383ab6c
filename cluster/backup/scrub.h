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
    struct Of {
        Core& core;
        Control& control;
        NodePorts& ports;
        wal::Writer& writer;
        const BackupSource& backups;
        // Effect: Store::rewrite_files() with all that is applied. It answers on the core loop.
        std::function<void(std::function<void(const Result<>&)>)> rewrite_store;
    };
    explicit Scrub(Of node) : node_(std::move(node)) {}

    // `upto` has an index for each group, the control group first. Effect: takes the next step to
    // remove from the disk what the entries up to `upto` have replaced. `take` gets a text that
    // says what the scrub waits for, or an empty one when it is done. Call again until then.
    void advance(const std::vector<std::uint64_t>& upto,
                 absl::AnyInvocable<void(std::string)> take);

private:
    enum class Stage : std::uint8_t { kApplying, kRewriting, kCompacting, kRetiring };

    // `behind`: a set that has not applied what it should; 0: none.
    std::string step(GroupId behind);
    [[nodiscard]] std::string obstacle(GroupId behind) const;
    void rewrite_store();
    // True: the durable log and DATA/control begin after `upto_`.
    bool compact_logs();

    Of node_;
    std::vector<std::uint64_t> upto_;
    Stage stage_ = Stage::kApplying;
    std::string failure_;  // Of the last rewriting of the store, which is tried again at retry_at_.
    MonoMs retry_at_ = 0;
};

}  // namespace causeway::node
