// What an orchestrator relies on: one file for founders and further nodes, and when a node that has
// started may count as ready.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/program/config/bindings.h"
#include "gateway/program/serve/api/probes.h"
#include "gateway/program/serve/cluster/shed_pace.h"

namespace causeway::root {
namespace orchestration_test {

using testing::ElementsAre;
using testing::HasSubstr;

Result<Config> cluster_with(const std::string& name, const std::string& keys) {
    return parse_config("f", R"({"node": {"id": ")" + name + R"(", "roles": ["core"]},
        "cluster": {"name": "c", "certificate": "c", "private_key": "k", "ca": "a",
                    "nodes": [{"id": 1, "name": "n1", "address": "n1.example:7000"}], )" +
                                 keys + "}}");
}

TEST(Orchestration, ANodeListensAtOnePlaceAndAnnouncesAnother) {
    const Config config = cluster_with("n1", R"("bind": "0.0.0.0:7001")").value();
    EXPECT_EQ(config.node.host, "n1.example");
    EXPECT_EQ(config.node.port, 7000);
    EXPECT_EQ(bindings_of(config).front().address.text(), "0.0.0.0:7001");
    EXPECT_THAT(cluster_with("n1", R"("bind": "0.0.0.0:8080")").error().message,
                HasSubstr("is taken by cluster.bind"));
    EXPECT_THAT(cluster_with("n1", R"("bind": "0.0.0.0:0")").error().message,
                HasSubstr("cluster.bind: needs a port"));
}

TEST(Orchestration, ANodeThatIsNoFounderJoinsWithTheSameFile) {
    const std::string keys = R"("seeds": ["n1.example:7000"], "address": "own.example:7000")";
    EXPECT_EQ(cluster_with("n1", keys).value().node.members.size(), 1U);
    const Config further = cluster_with("n2", keys).value();
    EXPECT_TRUE(further.node.members.empty());
    EXPECT_EQ(further.node.host, "own.example");
    EXPECT_THAT(cluster_with("n2", R"("sets": 1)").error().message, HasSubstr("cluster.seeds"));
}

TEST(Orchestration, GatewaysGetTimeForAnElection) {
    EXPECT_TRUE(cluster_with("n1", R"("gateways_leave_after_s": 10)"));
    EXPECT_FALSE(cluster_with("n1", R"("gateways_leave_after_s": 9)"));
}

TEST(Orchestration, ANodeIsInArrearsUntilTheClusterCanCountOnIt) {
    const NodeId own(1);
    const NodeId other(2);
    node::ClusterView view;
    view.self = own;
    view.model.groups[GroupId(1)];
    view.model.nodes[other].roles.core = true;
    EXPECT_THAT(arrears_of(view, {}), ElementsAre("set 1 has no leader that answers"));

    node::GroupReport& set = view.reports[other].groups.emplace_back();
    set.group = GroupId(1);
    set.leads = true;
    node::MemberReport& replica = set.members.emplace_back();
    replica.id = own;
    replica.heard = true;
    EXPECT_THAT(arrears_of(view, {}), ElementsAre("this node's replica of set 1 is catching up"));

    replica.caught_up = true;
    EXPECT_THAT(arrears_of(view, {{other, "n2", true, false, 0}}),
                ElementsAre("n2 has not found this node yet"));
    EXPECT_THAT(arrears_of(view, {{other, "n2", true, true, 0}}), ElementsAre());
    EXPECT_THAT(arrears_of(view, {{other, "n2", false, false, 0}}), ElementsAre()) << "it is down";
}

TEST(Orchestration, ANodeThatLacksASetIsAsGoodAsAnyUnlessAnotherCanBeBetter) {
    node::ClusterView view;
    for (const std::uint64_t id : {1, 2, 3, 4, 5}) {
        view.model.nodes[NodeId(id)].roles.core = true;
    }
    view.reports[NodeId(1)];
    view.reports[NodeId(2)];
    std::vector<node::SetStatus> sets(3);
    sets[0].set = GroupId(1);
    sets[0].leader = NodeId(1);
    sets[1].set = GroupId(2);
    sets[2].set = GroupId(3);
    EXPECT_FALSE(is_as_good_as_any(view, sets)) << "three nodes may be serving two sets";
    view.reports[NodeId(3)];
    EXPECT_TRUE(is_as_good_as_any(view, sets));

    node::GroupReport& led = view.reports[NodeId(3)].groups.emplace_back();
    led.group = GroupId(2);
    led.leads = true;
    EXPECT_FALSE(is_as_good_as_any(view, sets)) << "only this node lacks set 2";
    led.delay.stuck_ms = node::kTroubleMs;
    EXPECT_TRUE(is_as_good_as_any(view, sets));
    sets[0].leader = {};
    EXPECT_FALSE(is_as_good_as_any(view, sets)) << "it serves nobody";
}

TEST(Orchestration, ClientsGoAtTheirRateUnlessTheDeadlineNeedsMore) {
    const auto ms_for = [](std::uint64_t clients, std::uint64_t per_s, MonoMs deadline) {
        ShedPace pace;
        MonoMs now = 0;
        for (; clients != 0; now += kShedTickMs) {
            clients -=
                std::min(clients, pace.due(rate_to_meet(per_s, clients, deadline - now), now));
        }
        return static_cast<double>(now);
    };
    EXPECT_NEAR(ms_for(30, 3, 100'000), 10'000, 50);
    EXPECT_NEAR(ms_for(1'000'000, 1'000, 100'000), 100'000, 50);
    EXPECT_EQ(ShedPace().due(1'000, 60'000), 100U) << "a stall is not made up for";
}

}  // namespace orchestration_test
}  // namespace causeway::root
