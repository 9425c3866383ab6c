// What operators and alarms ask of a node, put together from the core loop, the lanes and their
// apply threads. Core loop; each answer comes on one of those threads.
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
    struct Surveying;

    [[nodiscard]] NodeStatus status_of(const std::vector<LaneStatus>& lanes) const;
    // Effect: `read` runs on the apply thread of each of `sets` that is still held, and then `done`
    // runs on the core loop.
    template <typename Read, typename Done>
    void read_states(const std::vector<GroupId>& sets, const Read& read, Done done);
    void survey_on(const std::shared_ptr<Surveying>& all);

    DataDirectory& data_;
    ControlHost& host_;
    Lanes& lanes_;
    GatewayLoops& loops_;
    const DiskKeeper& disk_;
};

}  // namespace causeway::node
