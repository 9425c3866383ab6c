// Answers the queries of operators and alarms from the state of the core loop, the lanes and their
// apply threads. Call it on the core loop. Each answer comes on one of those threads.
#pragma once

#include <memory>
#include <vector>

#include "cluster/members/vitals.h"
#include "cluster/node/disk_keeper.h"

namespace causeway::node {

class NodeQueries {
public:
    // All arguments must outlive this object.
    NodeQueries(DataDirectory& data, ControlHost& host, Lanes& lanes, GatewayLoops& loops,
                const DiskKeeper& disk)
        : data_(data), host_(host), lanes_(lanes), loops_(loops), disk_(disk) {}

    // Each implements the method of Node with the same name.
    void status(absl::AnyInvocable<void(NodeStatus)> take);
    void queues(absl::AnyInvocable<void(std::vector<SetQueues>)> take);
    void vitals(absl::AnyInvocable<void(Vitals)> take);
    void survey_queues(const state::QueueSurvey& survey,
                       absl::AnyInvocable<void(state::QueueSurvey, std::vector<GroupId>)> take);

private:
    struct LaneStatus;
    struct SurveyInProgress;

    [[nodiscard]] NodeStatus status_of(const std::vector<LaneStatus>& lanes) const;
    // Runs `read` on the apply thread of each held set in `sets`, then `done` on the core loop.
    template <typename Read, typename Done>
    void read_states(const std::vector<GroupId>& sets, const Read& read, Done done);
    void continue_survey(const std::shared_ptr<SurveyInProgress>& all);

    DataDirectory& data_;
    ControlHost& host_;
    Lanes& lanes_;
    GatewayLoops& loops_;
    const DiskKeeper& disk_;
};

}  // namespace causeway::node
