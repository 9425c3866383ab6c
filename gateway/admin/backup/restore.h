// Makes the data directory of one node of a new cluster from a backup, while the node does not run
// (docs/decisions/0024-backup.md). It blocks, and is for the command line.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/keyring/key.h"
#include "gateway/admin/backup/files.h"
#include "gateway/admin/backup/folder.h"

namespace causeway::backup {

struct RestoreOptions {
    std::string data_dir;
    std::string program;  // the program's version; `level` is the highest format level it knows
    std::uint32_t level = 0;
    std::string node;              // continues the audit log of the old node of this name
    std::size_t nodes = 1;         // that the new cluster begins with
    std::string certificates_dir;  // empty: the certificates stay in the backup
    std::string passphrase;
    std::vector<keyring::Key> keys;            // that the node will run with
    std::optional<std::uint64_t> offset_leap;  // of every partition; nothing: a safe one
    Progress progress;
    // Puts in place the rule files that the old nodes read from a folder, if they did. A copy is in
    // `kept_in`, sealed if they were. Called last, before the restore counts as finished.
    std::function<void(const Texts& rules, const std::string& kept_in)> take_rules;
    // Called on any thread when the disk has failed. It must end the process.
    std::function<void(const std::string& line)> fatal;
};

// `chain` comes from chain_of(). Errors that leave the directory as it is: it holds data, is in use
// or is another user's; the backup is of a later level. After any other error, such as a missing
// sealing key, and after a crash, no hub starts there, and a restore begins anew.
Result<> restore(const std::vector<Stored>& chain, const RestoreOptions& options);

}  // namespace causeway::backup
