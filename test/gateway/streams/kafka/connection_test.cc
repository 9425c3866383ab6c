// Order, bounds and lost outcomes, which a test against the whole program cannot arrange.
#include "core/kafka/group_fields.h"
#include "test/gateway/streams/kafka/rig.h"

namespace causeway::broker {
namespace {

using kafka::Error;

TEST_F(KafkaBroker, ALoginMayComeByteByByte) {
    for (const std::string password : {"secret", "guess"}) {
        ManualClient guest(broker, set, false);
        std::string bytes = guest.frame(kafka::SaslHandshakeRequest{"PLAIN"});
        bytes += guest.frame(kafka::SaslAuthenticateRequest{std::string("\0u\0", 3) + password});
        bytes += guest.frame(kafka::InitProducerIdRequest{});
        for (const char& byte : bytes) {
            guest.connection.on_bytes({&byte, 1});
        }
        EXPECT_EQ(guest.receive<kafka::SaslHandshakeResponse>().error, Error::kNone);
        EXPECT_EQ(guest.receive<kafka::SaslAuthenticateResponse>().error == Error::kNone,
                  password == "secret");
        EXPECT_EQ(guest.ended == Ending::kLoginRefused, password == "guess");
        EXPECT_EQ(set.commands.size(), 1U);
    }
}

TEST_F(KafkaBroker, AFrameIsRefusedByItsLength) {
    for (const bool inside : {false, true}) {
        for (const std::size_t above : {0U, 1U}) {
            ManualClient guest(broker, set, inside);
            guest.announce((inside ? kFrameBytesMax : kLoginFrameBytesMax) + above);
            EXPECT_EQ(guest.ended == Ending::kTooLarge, above == 1);
        }
    }
    EXPECT_EQ(broker.room.held_bytes(), 0U);
    client.send(kafka::SaslAuthenticateRequest{std::string(kOtherFrameBytesMax, 'x')});
    EXPECT_EQ(client.ended, Ending::kTooLarge);
}

TEST_F(KafkaBroker, BatchesAndResponsesKeepTheOrderOfTheirRequests) {
    client.send(produce("first"));
    turn();
    client.send(produce("second", "not-cached"));
    client.send(produce("third"));
    client.send(kafka::InitProducerIdRequest{});
    EXPECT_EQ(set.commands.size(), 1U);
    turn();
    ASSERT_EQ(set.commands.size(), 3U);
    EXPECT_NE(set.commands[2].bytes.find("third"), std::string::npos);
    apply(2, {{}, 12});
    apply(1, {{}, 11});
    EXPECT_EQ(client.output, "");
    apply(0, {{}, 10});
    for (const std::int64_t offset : {10, 11, 12}) {
        EXPECT_EQ(client.produced().base_offset, offset);
    }
    EXPECT_EQ(set.commands.size(), 4U);
}

TEST_F(KafkaBroker, AnUnknownOutcomeIsNeverAnswered) {
    for (int i = 0; i < 3; ++i) {
        client.send(produce("v"));
    }
    turn();
    apply(2);
    calls.on_result_lost(set.commands[1].tag, true);
    client.send(produce("too late"));
    calls.on_result_lost(set.commands[0].tag, false);
    EXPECT_EQ(client.produced().error, Error::kNotLeaderOrFollower);
    EXPECT_EQ(client.output, "");
    EXPECT_EQ(client.ended, Ending::kUnanswerable);
    EXPECT_EQ(set.commands.size(), 3U);
    EXPECT_EQ(broker.room.held_bytes(), 0U);
}

TEST_F(KafkaBroker, AllThatWasSentWithoutAcksIsStoredAfterTheClientHasLeft) {
    kafka::ProduceRequest request = produce("v");
    request.acks = 0;
    for (std::size_t i = 0; i < 2 * kCallsMax; ++i) {
        client.send(request);
    }
    turn();
    EXPECT_EQ(set.commands.size(), kCallsMax);
    EXPECT_FALSE(client.reading);
    client.connection.on_left();
    for (std::size_t i = 0; i < 2 * kCallsMax; ++i) {
        apply(i);
    }
    EXPECT_EQ(client.output, "");
    EXPECT_EQ(client.ended, Ending::kLeft);
}

TEST_F(KafkaBroker, ATurnAndAConnectionTakeOnlySoManyBytes) {
    const kafka::ProduceRequest request = produce(std::string(1'000'000, 'v'));
    for (int i = 0; i < 10; ++i) {
        client.send(request);
    }
    for (const std::size_t submitted : {5U, 9U, 9U}) {
        turn();
        EXPECT_EQ(set.commands.size(), submitted);
        EXPECT_FALSE(client.reading);
    }
    apply(0);
    EXPECT_EQ(set.commands.size(), 10U);
    EXPECT_TRUE(client.reading);
}

TEST_F(KafkaBroker, OthersPassARequestOfManyBadBatches) {
    auto bad = std::make_unique<ManualClient>(broker, set);
    kafka::ProduceRequest request = produce("v");
    request.topics[0].partitions.assign(100, {0, "no batch"});
    bad->send(request);
    turn();
    client.send(produce("v"));
    turn();
    turn();
    EXPECT_EQ(set.commands.size(), 1U);
    bad.reset();
    turn();
    apply(0);
    EXPECT_LE(broker.counters.refused_batches, 3U);
    EXPECT_EQ(broker.room.held_bytes(), 0U);
}

TEST_F(KafkaBroker, ALargeBatchMustFitTheLogToo) {
    set.settings.batch_bytes_max = streaming::kBatchBytesMax;
    const kafka::ProduceRequest request = produce(std::string(1'100'000, 'v'));
    client.send(request);
    turn();
    EXPECT_NE(client.produced().message.value().find("packet_bytes_max"), std::string::npos);
    broker.options.packet_bytes_max = batch.size();
    client.send(request);
    EXPECT_EQ(set.commands.size(), 1U);
}

TEST_F(KafkaBroker, ThoseWhoHoldTheRoomGoOnlyWhenOthersNeedIt) {
    set.stored.assign(1'000'000, 'r');
    ManualClient deaf(broker, set);
    deaf.send(fetch());
    deaf.send(fetch());
    turn();
    turn(10 * Room::kPatienceMs);
    EXPECT_EQ(broker.counters.fetched_bytes, set.stored.size());
    EXPECT_FALSE(deaf.ended);

    ManualClient mute(broker, set);
    ManualClient also_mute(broker, set);
    mute.announce(kFrameBytesMax);
    also_mute.announce(kLoopBytesMax - kFrameBytesMax);
    turn(100);
    turn(100);
    EXPECT_EQ(deaf.ended, Ending::kTooSlow);
    EXPECT_EQ(broker.room.held_bytes(), kLoopBytesMax);

    client.send(fetch());
    turn();
    turn(100);
    EXPECT_TRUE(client.fetched().records.empty());
    client.send(produce("small"));
    apply(0);
    client.send(produce(std::string(kOwnBytesMax, 'v')));
    turn(100);
    EXPECT_EQ(set.commands.size(), 1U);
    turn(Room::kPatienceMs);
    turn(100);
    EXPECT_EQ(mute.ended, Ending::kTooSlow);
    EXPECT_EQ(set.commands.size(), 2U);
    EXPECT_FALSE(client.ended);
}

TEST_F(KafkaBroker, AnOwnerThatHasAllTheRoomLeavesSomeForOthers) {
    Room::Share greedy(broker.room, broker.room.account_of("@token:a"));
    const Room::Share same(broker.room, broker.room.account_of("@token:a"));
    Room::Share other(broker.room, broker.room.account_of("@token:b"));
    ASSERT_TRUE(broker.room.ask(greedy, kLoopBytesMax));
    greedy.resize(kLoopBytesMax);
    EXPECT_FALSE(broker.room.ask(same, 1));
    ASSERT_TRUE(broker.room.ask(other, kLoopBytesMax / 9));
    other.resize(kLoopBytesMax / 9);
    EXPECT_FALSE(broker.room.ask(other, 1));
    greedy.resize(0);
    EXPECT_TRUE(broker.room.ask(same, kFrameBytesMax));
}

TEST_F(KafkaBroker, ALongPollEndsWithItsClient) {
    client.send(fetch(30'000));
    turn();
    EXPECT_NE(calls.deadline(), 0U);
    client.connection.on_left();
    EXPECT_EQ(client.ended, Ending::kLeft);
    EXPECT_EQ(calls.deadline(), 0U);
    EXPECT_EQ(broker.room.held_bytes(), 0U);
}

TEST_F(KafkaBroker, ACommandOfAGroupIsAuditedFirstAndOutlastsItsClient) {
    kafka::OffsetDeleteRequest request;
    request.group = "g";
    client.send(request);
    turn();
    client.connection.on_left();
    EXPECT_EQ(set.commands.size(), 1U);
    EXPECT_EQ(client.audited, "OffsetDelete");
    EXPECT_FALSE(client.ended);
}

TEST_F(KafkaBroker, NothingIsDeletedThatTheAuditLogDoesNotTake) {
    client.audit_has_room = false;
    client.send(kafka::DeleteTopicsRequest{{"s"}});
    turn();
    EXPECT_EQ(client.audited, "DeleteTopics");
    EXPECT_TRUE(set.commands.empty());
    EXPECT_EQ(client.ended, Ending::kUnanswerable);
}

TEST_F(KafkaBroker, OnlyASetWithoutALeaderFailsAFetch) {
    for (int step = 0; step < 3; ++step) {
        set.late = step >= 1;
        set.led = step < 2;
        client.send(fetch());
        turn();
        EXPECT_EQ(client.fetched().error, set.led ? Error::kNone : Error::kNotLeaderOrFollower);
    }
}

TEST_F(KafkaBroker, NoPartitionIsAlwaysServedLast) {
    kafka::FetchRequest request = fetch();
    request.topics[0].partitions.push_back({1, 0, 1 << 20});
    for (int i = 0; i < 10; ++i) {
        client.send(request);
        turn();
        EXPECT_EQ(client.fetched().index, 0);
    }
    EXPECT_EQ(set.served_first.size(), 2U);
}

TEST_F(KafkaBroker, OneRequestDoesNotSwampTheSets) {
    kafka::MetadataRequest request{std::vector<kafka::MetadataRequest::Named>()};
    for (int i = 0; i < 1'000; ++i) {
        request.topics->push_back({std::to_string(i % 100)});
    }
    client.send(request);
    EXPECT_EQ(set.reads.size(), 32U);
    turn();
    EXPECT_EQ(client.receive<kafka::MetadataResponse>().topics.size(), 100U);
}

TEST_F(KafkaBroker, ADeclaredStreamStaysAndALostDeletionIsAudited) {
    client.send(kafka::DeleteTopicsRequest{{"declared"}});
    client.send(kafka::DeleteTopicsRequest{{"s"}});
    turn();
    EXPECT_EQ(client.receive<kafka::DeleteTopicsResponse>().topics.at(0).error,
              Error::kPolicyViolation);
    ASSERT_EQ(set.commands.size(), 1U);
    calls.on_result_lost(set.commands[0].tag, true);
    EXPECT_EQ(client.ended, Ending::kUnanswerable);
    EXPECT_EQ(client.audited, "DeleteTopics");
}

}  // namespace
}  // namespace causeway::broker
