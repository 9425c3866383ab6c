// Makes a new cluster of one node from the data directory of a stopped node: either a survivor of a
// cluster, with the directories of the other survivors, or a hub that has run alone
// (docs/decisions/0037-one-survivor.md). Other nodes can join. It blocks; for the command line.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cluster/node/node.h"
#include "core/state/reconcile.h"
#include "gateway/admin/backup/new_store.h"

namespace causeway::backup {

// What the new cluster would begin with.
struct Findings {
    struct Set {
        GroupId id;
        Index last;  // 0: the node lacks the set, and it begins empty.
        SetMs time = 0;
        bool moved_away = false;  // The node holds a copy that the cluster had given up.
        std::string from{};       // The survivor whose replica is taken, if there are several.
        bool whole = false;       // A majority of the set's voters survives, so it lacks nothing.
    };
    std::vector<std::string> others;  // The names of the old members.
    std::vector<std::string> absent;  // The old core nodes whose data is not given.
    Index control_last;
    std::uint64_t active_rules = 0;
    // There were more nodes than replicas. A node that the control group has left keeps the control
    // state of that moment on its disk, and cannot always tell.
    bool control_may_have_left = false;
    bool control_whole = false;  // as Set::whole
    std::string other_campus;    // Not empty: this campus did not serve, and is promoted.
    std::vector<Set> sets;
    std::vector<state::LostPeerItems> missed;
};

struct RecoverOptions {
    node::NodeOptions node;  // As it will serve, with `version`, `level` and `random`.
    // Accepts only a hub that has never had another node, so that nothing can be lost.
    bool grow = false;
    std::vector<std::string> survivors;  // The data directories of the other nodes that are left.
    bool empty_missing_sets = false;
    bool other_is_down = false;  // A campus that does not serve may be promoted.
    std::uint64_t now_ms = 0;    // by the wall clock
    // Asked for consent when the new data is ready, and before anything is replaced.
    std::function<bool(const Findings&)> agrees;
    Fatal fatal;
};

enum class Recovered : std::uint8_t {
    kDone,
    kResumed,   // An earlier call was interrupted after `agrees`, and is finished now.
    kDeclined,  // The directory holds what it held.
};

// Errors: the directory is in use, is another user's, is damaged or lacks a set; the disk is full.
// After an error or a crash it holds what it held, or no hub starts there until this is called
// again. The old data ends up in its folder kPreviousFolder.
Result<Recovered> recover(const RecoverOptions& options);

}  // namespace causeway::backup
