// Takes a cut of the whole cluster for a client of this node's API, and brings each piece from the
// node that has it (backup_source.h). Core loop.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "cluster/backup/backup_source.h"

namespace causeway::node {

// Whether a majority of the set's voters knew of no later term when they reported. If they reported
// after the cut, no other node can have led the set during the cut.
[[nodiscard]] bool led_throughout(const CutSet& set, const Reports& reports);

class BackupTaker {
public:
    BackupTaker(Core& core, Control& control, BackupSource& source)
        : core_(core), control_(control), source_(source) {}

    // kOpen takes a cut and answers with it, encoded; a failed attempt leaves nothing behind, and a
    // retry may succeed. kRead answers as BackupSource does. kEnd releases the cut.
    void take(CutRequest request, CutAnswered answered);

private:
    struct Taking {
        Cut cut;
        std::set<NodeId> nodes;  // that were asked to take part
        std::string fault;       // the first error
        MonoMs used_at = 0;
        MonoMs touched_at = 0;
        CutAnswered answered;
    };
    using Shared = std::shared_ptr<Taking>;

    void open(const CutRequest& request, CutAnswered answered);
    void open_on(const Shared& taking, const CutRequest& request, const std::set<NodeId>& leaders,
                 const Reports& reports);
    void hold(const Shared& taking, const std::set<NodeId>& leaders);
    void confirm(const Shared& taking, const ClusterView& view);
    // True: the attempt has failed, its error has been sent as the answer, and it is over.
    bool gave_up(const Shared& taking);
    void read(const Shared& taking, const CutRequest& request, CutAnswered answered);
    void ask(NodeId node, const CutRequest& request, CutAnswered answered);
    // Effect: adds each node's answer to the cut, or to Taking::fault; then calls `then`.
    void ask_each(const Shared& taking, const std::set<NodeId>& nodes, const CutRequest& request,
                  absl::AnyInvocable<void()> then);

    Core& core_;
    Control& control_;
    BackupSource& source_;
    std::map<std::string, Shared> taken_;  // bounded by the source's kCutsMax
};

}  // namespace causeway::node
