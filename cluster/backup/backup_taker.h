// Takes a cut of the whole cluster for a client of this node's API, and brings each piece from the
// node that has it (backup_source.h). Core loop.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "cluster/backup/backup_source.h"

namespace causeway::node {

// Returns whether a majority of the set's voters knew of no later term when they reported. If they
// reported after the cut, no other node can have led the set during the cut.
[[nodiscard]] bool kept_leadership(const SetInBackupCut& set, const Reports& reports);

class BackupTaker {
public:
    BackupTaker(Core& core, Control& control, BackupSource& source)
        : core_(core), control_(control), local_source_(source) {}

    // kOpen takes a cut and answers with it, encoded; a failed attempt leaves nothing behind, and a
    // retry may succeed. kRead answers as BackupSource does. kEnd releases the cut.
    void handle_request(CutRequest request, CutReplyCallback answered);

private:
    struct CutAttempt {
        BackupCut cut;
        std::set<NodeId> nodes;  // the nodes that were asked to take part
        std::string first_error;
        MonoMs last_used_at = 0;
        MonoMs keep_alive_sent_at = 0;
        CutReplyCallback answered;
    };
    using AttemptPtr = std::shared_ptr<CutAttempt>;

    void begin_cut(const CutRequest& request, CutReplyCallback answered);
    void open_cut_on_nodes(const AttemptPtr& attempt, const CutRequest& request,
                           const std::set<NodeId>& leaders, const Reports& reports);
    void pause_leaders(const AttemptPtr& attempt, const std::set<NodeId>& leaders);
    void verify_cut(const AttemptPtr& attempt, const ClusterView& view);
    // Returns whether the attempt has failed. If so, ends it and answers with its error.
    bool abort_if_failed(const AttemptPtr& attempt);
    void read_piece(const AttemptPtr& attempt, const CutRequest& request,
                    CutReplyCallback answered);
    void call_node(NodeId node, const CutRequest& request, CutReplyCallback answered);
    // Adds each node's answer to the cut, or to its first_error; then calls `then`.
    void call_nodes(const AttemptPtr& attempt, const std::set<NodeId>& nodes,
                    const CutRequest& request, absl::AnyInvocable<void()> then);

    Core& core_;
    Control& control_;
    BackupSource& local_source_;
    std::map<std::string, AttemptPtr> open_cuts_;  // BackupSource limits them to kOpenCutsMax.
};

}  // namespace causeway::node
