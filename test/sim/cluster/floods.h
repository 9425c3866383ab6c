// Rounds that saturate the ways between two sets: floods in both directions, a receiver that is
// away, lost frames, and a will at a full way. They run once the other faults have ended.
#pragma once

#include <string>

#include "test/sim/cluster/cluster.h"
#include "test/sim/cluster/rounds.h"

namespace causeway::sim {

// Gives the wills of these rounds to a sink, whose outbox nobody empties.
class WillRule final : public Router {
public:
    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    [[nodiscard]] bool interested(std::string_view topic) const override {
        return topic.starts_with("f/") && topic.ends_with("/will");
    }
};

class Floods final : public Rounds {
public:
    // Precondition: the cluster has several sets. The rounds change `settings.narrow`.
    Floods(SimCluster& cluster, Fleet& fleet, NodeSettings& settings)
        : Rounds(cluster.around.world, fleet), cluster_(cluster), settings_(settings) {}

private:
    // A publisher and a subscriber of one topic.
    struct Flow {
        Probe& device;
        Probe& app;
        std::string topic;
        std::vector<std::uint8_t> sent{};  // the QoS of each message
    };
    struct Homes {
        GroupId device;
        GroupId topic;
        GroupId app;
    };
    void begin_round() override;
    std::string name_in(GroupId set);
    // These add steps.
    Flow& connect(const Homes& homes);
    void expect_all(Flow& flow);
    void wait(TimeUs span);
    // Effect: publishes more than the mark of a way, at QoS drawn from `qos` and at last above 0.
    void flood(Flow& flow, const std::vector<std::uint8_t>& qos);

    void crossing_round(GroupId from, GroupId to);
    void away_round(GroupId from, GroupId to);
    void lossy_round(GroupId from, GroupId to);
    void full_round(GroupId from, GroupId to);

    SimCluster& cluster_;
    NodeSettings& settings_;
    std::deque<Flow> flows_;
    TimeUs wait_until_ = 0;
};

}  // namespace causeway::sim
