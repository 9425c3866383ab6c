// The data directories of all nodes that are left of one cluster, and which of them has the newest
// replica of each group (docs/decisions/0037-one-survivor.md). Everything waits for the disk.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "gateway/admin/backup/survivor.h"

namespace causeway::backup {

// The data directory of a node that does not run, locked while the result lives. Errors: it holds
// no data, is in use, or is another user's.
Result<std::shared_ptr<wal::Disk>> lock_data(const std::string& data_dir);

class Survivors {
public:
    // `files` is the locked data directory of `node`, and `others` are further ones. Errors: those
    // of lock_data() and Survivor::open(); a directory is of another cluster, or is a copy of one
    // of the others.
    static Result<Survivors> open(wal::Disk& files, const node::NodeOptions& node,
                                  const std::vector<std::string>& others, const Fatal& fatal);

    [[nodiscard]] std::size_t count() const { return all_.size(); }
    [[nodiscard]] const Survivor& own() const { return *all_.front(); }
    [[nodiscard]] const Survivor& of_control() const;
    [[nodiscard]] const control::Model& model() const { return of_control().control().model(); }
    // The survivor with the newest replica of the set. Null: none holds the set.
    [[nodiscard]] const Survivor* of_set(GroupId set) const;

    [[nodiscard]] bool includes(const control::Node& node) const;
    // The survivor's node id in the newest control state; 0: it is no member any more.
    [[nodiscard]] NodeId id_of(const Survivor& one) const;
    // Whether the survivors are a majority of the group's recorded voters.
    [[nodiscard]] bool are_majority_of(GroupId group) const;

private:
    [[nodiscard]] Result<> check_kinship(const std::vector<std::string>& folders) const;

    std::vector<std::shared_ptr<wal::Disk>> locks_;
    std::vector<std::unique_ptr<Survivor>> all_;
};

}  // namespace causeway::backup
