// The parts of a cut that a node holds, read piece by piece (docs/formats/backup.md, "Parts").
// Reading waits for the disk; a part belongs to one thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include <absl/functional/any_invocable.h>

#include "cluster/backup/backup_cut.h"
#include "core/state/machine.h"
#include "core/state/table/snapshot.h"
#include "core/wal/log.h"

namespace causeway::node {

struct BackupPartPiece {
    std::string bytes;                // about 256 KiB, or one larger record
    std::uint64_t next_position = 0;  // 0: this piece is the last
};
// Reads the piece at `at`; the first is at 0. The piece that was read last may be read again.
using BackupPartReader = absl::AnyInvocable<Result<BackupPartPiece>(std::uint64_t at)>;
using PartReadersByName = std::map<std::string, BackupPartReader>;

BackupPartReader make_text_part(std::string text);
BackupPartReader make_state_part(std::unique_ptr<state::SnapshotReader> reader);
// Returns a part with the log entries in (base index, set.index]. `log` must outlive it.
BackupPartReader make_log_part(const wal::Log& log, const SetInBackupCut& set);
// Returns one part for each file of `node`, at its current length. Fails if listing them fails.
Result<PartReadersByName> make_file_parts(const RuleAndAuditFiles& files, const std::string& node);

CutContentCounts count_content(const state::Machine& machine);

}  // namespace causeway::node
