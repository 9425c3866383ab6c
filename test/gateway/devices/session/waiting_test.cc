// Bodies that clients share, and deliveries that are deferred for lack of memory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/hash.h"
#include "core/message/reread.h"
#include "test/gateway/devices/session/device.h"

namespace causeway::session::test {
namespace waiting_test {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(SharedBodies, EqualBytesAreKeptOnceUntilTheLastUserLetsGo) {
    SharedBodies bodies;
    const std::string bytes(5'000, 'x');
    SharedBytes first = bodies.intern(SharedBytes::copy("frame" + bytes).slice(5));
    bodies.end_loop_turn();
    SharedBytes second = bodies.intern(SharedBytes::copy(bytes));
    EXPECT_EQ(first.view().data(), second.view().data());
    EXPECT_FALSE(bodies.contains(SharedBytes::copy(bytes + "y")));
    first = {};
    EXPECT_EQ(bodies.bytes(), 5'000U);
    second = {};
    EXPECT_EQ(bodies.bytes(), 0U);
    EXPECT_FALSE(bodies.contains(SharedBytes::copy(bytes)));
}

TEST(SharedBodies, ASliceAtTheSameAddressIsAnotherBody) {
    SharedBodies bodies;
    const SharedBytes whole = SharedBytes::copy(std::string(5'000, 'x'));
    const SharedBytes longer = bodies.intern(whole);
    EXPECT_EQ(bodies.intern(whole.slice(0, 2'000)).size(), 2'000U);
}

class Deferring : public testing::Test {
protected:
    Deferring() {
        device.limits.memory.may_reread = [this] { return may_reread; };
        device.online(mqtt::Version::k5);
        device.lacks_memory = true;
    }
    Reread ask() {
        device.reread(1'000);
        return device.asked.back().as<Reread>();
    }
    void answer(std::uint64_t upto, const std::vector<std::uint64_t>& numbers) {
        RereadAnswer read{upto};
        for (const std::uint64_t n : numbers) {
            read.messages.push_back({.n = n, .topic = "t", .body = body});
        }
        std::string detail;
        encode(read, detail);
        device.answer(ResultCode::kOk, detail);
    }
    std::vector<int> sent_ids() {
        std::vector<int> ids;
        while (!device.sent.empty()) {
            ids.push_back(device.take<mqtt::Publish>().packet_id);
        }
        return ids;
    }
    void deliver_retained() {
        device.deliver({.epoch = device.epoch, .retain = true, .paced = true},
                       message_of("config", std::string(2'000, 'x')));
    }

    bool may_reread = true;
    const std::string body = make_body({}, std::string(2'000, 'x'));
    Device device;
};

TEST_F(Deferring, AnInboxTakesOnePlaceAndComesInOrder) {
    for (std::uint64_t n = 1; n <= 4; ++n) {
        device.deliver("t", 1, n, std::string(2'000, 'x'));
    }
    EXPECT_LT(device.session.waiting().held_bytes(), 2 * sizeof(HeldDelivery));
    device.lacks_memory = false;
    device.deliver("t", 1, 5);
    device.deliver("t", 0);
    EXPECT_THAT(sent_ids(), IsEmpty());
    EXPECT_EQ(ask().last, 4U);
    EXPECT_FALSE(device.session.waiting().deferred_messages_to_reread());
    answer(2, {1, 2});
    EXPECT_THAT(sent_ids(), ElementsAre(1, 2));
    EXPECT_EQ(ask().first, 3U);
    answer(4, {4});  // An operator has cleared the third.
    EXPECT_THAT(sent_ids(), ElementsAre(4, 5, 0));
    EXPECT_EQ(device.session.waiting().held_bytes() + device.session.waiting().deferred_bytes(),
              0U);
    EXPECT_THAT(device.take_acknowledged(), IsEmpty());
}

TEST_F(Deferring, AQuestionWithoutAnAnswerIsAskedAgainLater) {
    device.deliver("t", 1, 1);
    for (const ResultCode code : {ResultCode::kOk, ResultCode::kDuplicate, ResultCode::kMoved}) {
        ask();
        device.answer(code);
        EXPECT_FALSE(device.session.waiting().deferred_messages_to_reread());
        device.session.waiting().copy_held_messages();
        ASSERT_TRUE(device.session.waiting().deferred_messages_to_reread());
    }
    ask();
    answer(1, {1});
    EXPECT_THAT(sent_ids(), ElementsAre(1));
}

TEST_F(Deferring, ARetainedMessageIsAskedOfItsTopicsSetUnlessItWasReplaced) {
    deliver_retained();
    deliver_retained();
    EXPECT_EQ(ask().hash, hash64(body));
    EXPECT_EQ(device.asked.back().topic, "config");
    answer(0, {0});
    const auto publish = device.take<mqtt::Publish>();
    EXPECT_TRUE(publish.retain);
    EXPECT_EQ(publish.topic, "config");
    ask();
    answer(0, {});
    EXPECT_THAT(sent_ids(), IsEmpty());
    EXPECT_EQ(device.session.waiting().held_bytes(), 0U);
}

TEST_F(Deferring, TheOnlyCopyIsSentAndAsksForAnInboxButQos0IsDropped) {
    device.deliver("t", 0);
    device.deliver("t", 1);
    EXPECT_THAT(sent_ids(), ElementsAre(1));
    EXPECT_EQ(device.counters.deliveries_dropped_full, 1U);
    EXPECT_THAT(device.take_acknowledged(), ElementsAre(0));
}

TEST_F(Deferring, NothingIsDeferredBeforeTheUpgradeIsFinished) {
    may_reread = false;
    device.deliver("t", 1, 1);
    deliver_retained();
    EXPECT_THAT(sent_ids(), ElementsAre(1, 0));
}

}  // namespace waiting_test
}  // namespace causeway::session::test
