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
                const DiskSpaceKeeper& disk)
        : data_directory_(data),
          control_host_(host),
          lanes_(lanes),
          gateway_loops_(loops),
          disk_keeper_(disk) {}

    // These implement Node::status(), queues(), vitals() and survey_queues().
    void collect_status(absl::AnyInvocable<void(NodeStatus)> take);
    void collect_queues(absl::AnyInvocable<void(std::vector<SetQueues>)> take);
    void collect_vitals(absl::AnyInvocable<void(Vitals)> take);
    void survey_queues(const state::AlarmSurvey& survey,
                       absl::AnyInvocable<void(state::AlarmSurvey, std::vector<GroupId>)> take);

private:
    struct LaneStatus;
    struct QueueSurveyInProgress;

    [[nodiscard]] NodeStatus status_of(const std::vector<LaneStatus>& lanes) const;
    // Runs `read` on the apply thread of each held set in `sets`, then `done` on the core loop.
    template <typename Read, typename Done>
    void read_set_states(const std::vector<GroupId>& sets, const Read& read, Done done);
    void continue_queue_survey(const std::shared_ptr<QueueSurveyInProgress>& all);

    DataDirectory& data_directory_;
    ControlHost& control_host_;
    Lanes& lanes_;
    GatewayLoops& gateway_loops_;
    const DiskSpaceKeeper& disk_keeper_;
};

}  // namespace causeway::node
