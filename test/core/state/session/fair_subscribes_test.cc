// Owners share the SUBSCRIBEs that may wait for another set, and the room for their interests in a
// full way (INV-fair-share). Nothing passes between the sets unless a test says so.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "test/core/state/sets.h"
#include "test/sim/kv/memory_snapshot.h"

namespace causeway::state {
namespace {

class TwoSetsApart : public ::testing::TestWithParam<Rig::Mode> {
protected:
    TwoSetsApart() {
        limits.level = kLevelServedMin;
        limits.waiting_subscribes_max = 90;
        sets.limits(limits);
    }

    // It ends the user's former session. Without a user, the session has no owner.
    std::uint64_t connect(std::string_view user) {
        const auto known = std::ranges::find(users, user);
        const std::string client = sets.key_in(1, static_cast<int>(known - users.begin()));
        if (known == users.end()) {
            users.emplace_back(user);
        }
        Open command;
        command.client_id = client;
        command.nonce = ++next;
        command.clean_start = true;
        command.opener.device = user;
        command.opener.user = !user.empty();
        return home.open(sets.stream(1), command).epoch;
    }
    // Returns the reason codes of one SUBSCRIBE with so many new filters of the other set.
    std::string subscribe(std::uint64_t epoch, std::size_t count = 1) {
        std::vector<std::string> filters(count);
        std::vector<SubscriptionRequest> requests(count);
        for (std::size_t i = 0; i < count; ++i) {
            filters[i] = far + "/" + std::to_string(++next);
            requests[i].filter = filters[i];
            requests[i].qos = 1;
        }
        return sets.subscribe(near, epoch, requests).detail;
    }
    // How many SUBSCRIBEs are taken before the first is refused. Each has a session of its own.
    int flood(std::string_view user) {
        int taken = 0;
        while (taken < 200 && subscribe(connect(user)) == "\1") {
            ++taken;
        }
        return taken;
    }
    void reload_from_snapshot() {
        sim::MemorySnapshotReader reader(home.kv());
        sim::MemorySnapshotInstaller installer(home.kv());
        for (bool more = true; more;) {
            std::string chunk;
            more = reader.next(chunk, kChunkBytesMax);
            ASSERT_TRUE(installer.add(chunk).has_value());
        }
        ASSERT_TRUE(installer.finish(reader.applied(), {}).has_value());
        home.restart();
    }

    Sets sets{2, GetParam()};
    Rig& home = sets.rig(1);
    const std::string near = sets.key_in(1);
    const std::string far = sets.key_in(2);
    StateLimits limits;
    std::vector<std::string> users;
    std::uint64_t next = 0;
};
CAUSEWAY_STATE_TESTS_OF(FairSubscribes, TwoSetsApart);

TEST_P(FairSubscribes, AbandonedWaitsLeaveOtherOwnersAReserve) {
    EXPECT_EQ(flood("red/ann"), 90);
    EXPECT_EQ(home.statistics().sessions, 1U);
    reload_from_snapshot();
    EXPECT_EQ(flood("red/ann"), 0);
    EXPECT_EQ(flood("blue/d1"), 10);
    EXPECT_EQ(flood(""), 1);
    EXPECT_EQ(flood("green/d1"), 0) << "the reserve is an eighth";
}

TEST_P(FairSubscribes, AMemberDoesNotAnswerForAMuchLargerOne) {
    EXPECT_EQ(flood("red/ann"), 90);
    reload_from_snapshot();
    EXPECT_EQ(flood("red/bob"), 10);
}

TEST_P(FairSubscribes, TheShareReturnsWhenTheWaitsEnd) {
    EXPECT_EQ(flood("red/ann"), 90);
    sets.pass_s(1);  // The waits begin with a step.
    sets.pass_s(5);
    EXPECT_EQ(flood("red/ann"), 90);
    sets.pump();
    EXPECT_EQ(flood("red/ann"), 90);
}

TEST_P(FairSubscribes, TheReserveComesWithItsLevel) {
    limits.level = 12;
    sets.limits(limits);
    EXPECT_EQ(flood("red/ann"), 90);
    EXPECT_EQ(flood("blue/d1"), 0);
    home.rise();
    EXPECT_EQ(flood("blue/d1"), 10);
}

TEST_P(FairSubscribes, AWayFullOfInterestsHasAReserve) {
    limits.subscriptions_per_session_max = 100'000;
    limits.peer = {.messages_max = ~std::uint64_t{0}, .bytes_max = 1'000'000};
    sets.limits(limits);
    const std::uint64_t offender = connect("red/ann");
    const std::uint64_t neighbour = connect("blue/d1");
    EXPECT_EQ(subscribe(offender, 33'200).back(), '\x97');
    reload_from_snapshot();
    EXPECT_EQ(subscribe(offender), "\x97");
    EXPECT_EQ(subscribe(neighbour), "\1");
}

}  // namespace
}  // namespace causeway::state
