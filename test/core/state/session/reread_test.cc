// What a gateway without memory reads again, and which messages it therefore need not keep.
#include "core/message/reread.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/hash.h"
#include "core/message/body.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace reread_test {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Gateway : public StateTest {
protected:
    Gateway() { set_level(kLevelOfRereads); }
    void set_level(std::uint32_t level) {
        StateLimits limits;
        limits.level = level;
        rig.limits(limits);
    }
    std::uint64_t subscriber(const std::string& name, std::uint32_t expiry_s) {
        Open command;
        command.client_id = name;
        command.nonce = ++nonce;
        command.receive_maximum = 3;
        command.session_expiry_interval_s = expiry_s;
        const std::uint64_t epoch = rig.open(s, command).epoch;
        rig.subscribe(s, epoch, "t", 1);
        return epoch;
    }
    // "n payload" of each message, and how far the answer reaches.
    std::vector<std::string> read(const Reread& command) {
        const CommandResult result = rig.run(s, command);
        RereadAnswer answer;
        EXPECT_TRUE(result.code == ResultCode::kOk && decode(result.detail, answer));
        upto = answer.upto;
        std::vector<std::string> all;
        all.reserve(answer.messages.size());
        for (const RereadMessage& one : answer.messages) {
            all.push_back(std::to_string(one.n) + " " + payload_of(one.body));
        }
        return all;
    }
    std::uint64_t number_of_message(std::size_t bytes) {
        rig.publish("t", std::string(bytes, 'x'));
        return rig.outputs(s).deliveries.front().n;
    }

    StreamId s = rig.hello(1);
    std::uint64_t nonce = 0;
    std::uint64_t upto = 0;
};

CAUSEWAY_STATE_TESTS_OF(Rereading, Gateway);

TEST_P(Rereading, GivesWhatIsInFlightWithinTheBytesAsked) {
    const std::uint64_t epoch = subscriber("a", 60);
    subscriber("shares the bodies", 60);
    for (const char* payload : {"one", "two", "three", "not pushed"}) {
        rig.publish("t", payload);
    }
    EXPECT_THAT(read({epoch, 1, 9, 1'000}), ElementsAre("1 one", "2 two", "3 three"));
    EXPECT_THAT(read({epoch, 2, 3, 1}), ElementsAre("2 two"));
    EXPECT_EQ(upto, 2U);
    rig.ack(s, {{epoch, 2, 2}});
    EXPECT_THAT(read({epoch, 1, 2, 1'000}), ElementsAre("1 one"));
    EXPECT_EQ(upto, 2U);
}

TEST_P(Rereading, OnlyTheOwnerReadsAnInbox) {
    const std::uint64_t former = subscriber("a", 60);
    rig.publish("t", "one");
    EXPECT_EQ(rig.run(rig.hello(2), Reread{former, 1, 1, 1'000}).code, ResultCode::kStale);
    subscriber("a", 60);
    EXPECT_EQ(rig.run(s, Reread{former, 1, 1, 1'000}).code, ResultCode::kStale);
}

TEST_P(Rereading, GivesARetainedMessageUntilItIsReplaced) {
    const Reread command{.topic = "t", .hash = hash64(make_body({}, "old"))};
    rig.publish("t", "old", 1, true);
    EXPECT_THAT(read(command), ElementsAre("0 old"));
    EXPECT_THAT(read({.topic = "#", .hash = command.hash}), IsEmpty());
    rig.publish("t", "new", 1, true);
    EXPECT_THAT(read(command), IsEmpty());
}

TEST_P(Rereading, ALargeMessageForFewGoesThroughInboxes) {
    for (int n = 0; n < 40; ++n) {
        subscriber(std::to_string(n), 0);
    }
    EXPECT_EQ(number_of_message(35'000), 0U);
    EXPECT_EQ(number_of_message(50'000), 1U);
}

TEST_P(Rereading, OlderEntriesAreAppliedAsBefore) {
    set_level(kLevelOfRereads - 1);
    const std::uint64_t epoch = subscriber("a", 0);
    EXPECT_EQ(number_of_message(50'000), 0U);
    EXPECT_EQ(rig.run(s, Reread{epoch, 1, 1, 1'000}).code, ResultCode::kInvalid);
}

}  // namespace reread_test
}  // namespace causeway::state
