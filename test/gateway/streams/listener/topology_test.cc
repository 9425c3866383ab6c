#include "gateway/streams/listener/topology.h"

#include <gtest/gtest.h>

namespace causeway::kafka {
namespace {

// Node 1 has no Kafka listener. The second listeners of 3 and 4 are behind one address.
ListenerView view_of(std::uint64_t self, std::size_t listener) {
    Topology topology{"hub", NodeId{self}};
    topology.nodes[NodeId{1}] = {};
    topology.nodes[NodeId{2}] = {{"b", 9092}};
    topology.nodes[NodeId{3}] = {{"c", 9092}, {"front", 443}};
    topology.nodes[NodeId{4}] = {{"c", 9093}, {"front", 443}};
    topology.leaders = {{GroupId{1}, NodeId{4}}, {GroupId{2}, NodeId{1}}};
    return {topology, listener, {}};
}

TEST(Topology, TheLeaderIsTheHintAndAllAgreeOnAnotherIfItIsNoBroker) {
    for (const int self : {2, 3, 4}) {
        const ListenerView view = view_of(static_cast<std::uint64_t>(self), 0);
        EXPECT_EQ(view.self(), self);
        EXPECT_EQ(view.brokers().size(), 3U);
        EXPECT_EQ(view.hint(GroupId{1}), 4);
        EXPECT_EQ(view.hint(GroupId{2}), 4);
        EXPECT_EQ(view.hint(GroupId{3}), 2);
    }
}

TEST(Topology, NodesBehindOneAddressAreOneBroker) {
    const ListenerView view = view_of(4, 1);
    ASSERT_EQ(view.brokers().size(), 1U);
    EXPECT_EQ(view.brokers()[0].host, "front");
    EXPECT_EQ(view.brokers()[0].id, 3);
    EXPECT_EQ(view.self(), 3);
    EXPECT_EQ(view.hint(GroupId{1}), 3);
}

TEST(Topology, OnlyWholeLinesAreAddresses) {
    const Addresses two{{"::1", 9092}, {"hub.example", 65'535}};
    EXPECT_EQ(text_of(two), "::1 9092\nhub.example 65535\n");
    EXPECT_EQ(addresses_in(text_of(two) + "more\n"), two);
    for (const char* other : {"", "{}", "a 1", "a \n", " 1\n", "a 0\n", "a 65536\n", "a 1x\n"}) {
        EXPECT_TRUE(addresses_in(other).empty()) << other;
    }
}

}  // namespace
}  // namespace causeway::kafka
