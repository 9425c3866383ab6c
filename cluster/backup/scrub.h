// Gets values that were overwritten off one node's disk. Once they have been sealed anew, their
// earlier bytes are still in the store's files, in DATA/control and in the log's segments, spare
// ones included (docs/decisions/0044-sealing.md). Nothing of it is durable: after a crash it is
// asked for again, and begins anew.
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
    // All must outlive it.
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

    // `upto` has an index for each group, the control group first. Effect: takes the next step
    // towards a disk that has nothing which the entries up to there have replaced. `take` gets what
    // it waits for, or nothing when it is done. Call it again until then.
    void advance(const std::vector<std::uint64_t>& upto,
                 absl::AnyInvocable<void(std::string)> take);

private:
    enum class Stage : std::uint8_t { kApplying, kRewriting, kCompacting, kRetiring };

    // `behind`: a set that has not applied what it should; 0: none.
    std::string step(GroupId behind);
    [[nodiscard]] std::string obstacle(GroupId behind) const;
    void rewrite_store();
    // True: the durable log and DATA/control begin behind `upto_`.
    bool compact_logs();

    Of node_;
    std::vector<std::uint64_t> upto_;
    Stage stage_ = Stage::kApplying;
    std::string failure_;  // Of the last rewriting of the store, which is tried again at retry_at_.
    MonoMs retry_at_ = 0;
};

}  // namespace causeway::node
