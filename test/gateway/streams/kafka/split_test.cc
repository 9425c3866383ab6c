// A set splits while a client's requests are under way.
#include "test/gateway/streams/kafka/rig.h"

namespace causeway::broker {
namespace {

TEST_F(KafkaBroker, BatchesThatWaitForRoomFollowTheirPartitionInOrder) {
    const auto send = [this](std::int32_t partition, const std::string& value) {
        kafka::ProduceRequest request = produce(value);
        request.topics[0].partitions[0].index = partition;
        client.send(request);
    };
    set.full = GroupId(1);
    send(1, "first");
    send(0, "stays");
    turn();
    turn();
    set.split(GroupId(5));
    send(1, "second");
    turn();
    ASSERT_EQ(set.commands.size(), 2);
    EXPECT_NE(set.commands[0].bytes.find("first"), std::string::npos);
    EXPECT_EQ(set.commands[0].set, GroupId(5));
    EXPECT_EQ(set.commands[1].set, GroupId(5));
    set.full = {};
    calls.on_room();
    EXPECT_EQ(set.commands.at(2).set, GroupId(1));
}

TEST_F(KafkaBroker, ALongPollGoesOnAtTheChild) {
    kafka::FetchRequest request = fetch(20'000);
    request.topics[0].partitions[0].index = 1;
    client.send(request);
    turn();
    EXPECT_EQ(client.output, "");
    produce("news");
    set.stored = batch;
    set.split(GroupId(5));
    turn();
    EXPECT_EQ(set.last_read, GroupId(5));
    EXPECT_NE(client.output.find("news"), std::string::npos);
}

}  // namespace
}  // namespace causeway::broker
