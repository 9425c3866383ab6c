// What an orchestrator relies on: one file for founders and further nodes, and when a node that has
// started may count as ready.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/program/config/bindings.h"
#include "gateway/program/serve/probes.h"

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

}  // namespace orchestration_test
}  // namespace causeway::root
