// Reads the data directory of a node that does not run: its control state and its sets, each with
// the whole of its log, whether that is known to be committed or not. The node can start on the
// directory afterwards as it could before. Everything waits for the disk.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/control/machine.h"
#include "cluster/node/node.h"
#include "core/wal/log.h"
#include "gateway/admin/backup/new_store.h"

namespace causeway::backup {

class Survivor {
public:
    // `files` is the locked data directory of `node`. Errors: it holds no cluster, is damaged, or
    // is of a later level than the program.
    static Result<std::unique_ptr<Survivor>> open(wal::Disk& files, const node::NodeOptions& node,
                                                  const Fatal& fatal);

    [[nodiscard]] NodeId id() const { return id_; }
    // The UUID of the node's data directory, as the control state names it.
    [[nodiscard]] const std::string& uuid() const { return uuid_; }
    // The newest control state that the node has.
    [[nodiscard]] const control::Machine& control() const { return control_; }
    // False: the node never had a replica of the set, has erased it, or has got nothing of it yet.
    [[nodiscard]] bool holds(GroupId set) const;

    // Where the node's log of the group ends. Of a majority of the voters, the one whose log ends
    // latest has every entry that was committed («Raft thesis §3.6.1»).
    [[nodiscard]] std::pair<Term, Index> end_of(GroupId group) const;

    // Effect: `to` has the table of the set as the node last stored it.
    Result<> copy_table(GroupId set, NewStore& to) const;
    // Effect: `machine`, loaded from the copy that copy_table() made, has applied and committed the
    // rest of the set's log. `kv` is its table.
    Result<> perform_log(GroupId set, state::Machine& machine, const state::Kv& kv,
                         const NewStore& in) const;
    // Effect: a mirror applies what the node has of its parent's log, up to the split at most.
    Result<> follow_parent(state::Machine& mirror, const state::Kv& kv, const NewStore& in) const;

private:
    using TakeEntries = std::function<Result<>(const std::vector<wal::Entry>&)>;

    Result<> open_log(wal::Disk& files, const node::NodeOptions& node);
    Result<> read_control(wal::Disk& files);
    // `applied` and `origin` are those of the group's stored state.
    Result<> read_log(GroupId group, Index applied, std::string_view origin,
                      const TakeEntries& take) const;

    NodeId id_;
    std::string uuid_;
    std::string control_origin_;
    control::Machine control_;
    std::shared_ptr<wal::Disk> log_folder_;
    std::unique_ptr<wal::Log> log_;
    std::unique_ptr<store::Store> store_;
};

}  // namespace causeway::backup
