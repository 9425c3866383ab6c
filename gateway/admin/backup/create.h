// Makes a backup: has a cluster take a cut, and copies its parts into an archive, one piece at a
// time and within a rate limit. It blocks, and is for the command line.
#pragma once

#include <cstdint>
#include <string>

#include "gateway/admin/backup/folder.h"

namespace causeway::backup {

// The cluster, by its API (docs/reference/cluster-api.md).
class Cluster {
public:
    virtual ~Cluster() = default;
    virtual Result<node::BackupCut> open(bool keep_log, const std::string& base) = 0;
    // Returns the position of the next piece as a u64, followed by this piece.
    virtual Result<std::string> read(const std::string& id, const std::string& part,
                                     std::uint64_t at) = 0;
    // Ends the cut. If the request is lost, the cut ends by itself and the next backup is full.
    virtual void end(const std::string& id, bool keep_log) = 0;
};

struct CreateOptions {
    std::string target;  // a folder, or "-" for standard output
    std::string program;
    bool incremental = false;
    std::uint64_t bytes_per_s_max = 0;  // 0: any
    std::string sealed_certificates;    // empty: none
    Progress progress;
    std::function<void(const std::string& line)> warn;
};

// After an error the folder holds the backups it held before, and no other.
Result<Stored> create(Cluster& cluster, const CreateOptions& options);

}  // namespace causeway::backup
