#include "gateway/access/transport/admission.h"

#include <set>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "test/gateway/access/transport/manual_clock.h"

namespace causeway::transport {
namespace {

using Nonces = std::vector<std::uint64_t>;
constexpr std::size_t kMiB = std::size_t{1} << 20;

// Two handshakes begin in a turn.
struct Crowd final : Admission::Host {
    explicit Crowd(const AdmissionOptions& options = {}, bool core_there = true)
        : core(core_there), admission(options, 2, 1, clock, *this) {
        admission.start(2'000);
    }
    void set_accepting(bool now) override { accepting = now; }
    [[nodiscard]] bool core_available() override { return core; }
    [[nodiscard]] bool core_crowded() const override { return crowded; }
    [[nodiscard]] bool is_open(std::uint64_t nonce) const override {
        return !closed.contains(nonce);
    }
    void begin_handshake(std::uint64_t nonce) override {
        called.push_back(nonce);
        clock.now += handshake_ms;
    }
    bool call_connect(std::uint64_t nonce) override {
        called.push_back(nonce);
        admission.move(Standing::kQueued, Standing::kOpening);
        return room;
    }

    // Whose turn came.
    Nonces turn(MonoMs later = 0) {
        clock.now += later;
        clock.wake.reset();
        admission.serve_handshakes();
        admission.serve_connects();
        return std::exchange(called, {});
    }
    bool queue(std::uint64_t nonce, std::size_t bytes = 20, std::string_view owner = "red") {
        admission.add();
        const bool queued = admission.queue_connect(nonce, bytes, owner);
        admission.move(Standing::kHalfOpen, queued ? Standing::kQueued : Standing::kEnded);
        return queued;
    }
    // The least and the most seconds that the refused are told to wait.
    std::pair<unsigned, unsigned> retries() {
        std::set<unsigned> all;
        for (int i = 0; i < 1'000; ++i) {
            all.insert(admission.refuse_busy());
        }
        return {*all.begin(), *all.rbegin()};
    }

    bool core;
    bool room = true;
    bool crowded = false;
    MonoMs handshake_ms = 0;
    bool accepting = false;
    std::set<std::uint64_t> closed;
    Nonces called;
    ManualClock clock;
    Admission admission;
};

TEST(Admission, WaitsForTheCoreButNotForEver) {
    Crowd served({}, false);
    EXPECT_FALSE(served.accepting);
    served.core = true;
    served.turn();
    EXPECT_TRUE(served.accepting);

    Crowd in_vain({}, false);
    in_vain.turn(1'999);
    EXPECT_FALSE(in_vain.accepting);
    EXPECT_EQ(in_vain.clock.wake, 1U);
    in_vain.turn(1);
    EXPECT_TRUE(in_vain.accepting);
}

TEST(Admission, StopsAtTheHalfOpenLimitUntilMoreThanAQuarterIsFree) {
    Crowd crowd({.half_open_max = 8});
    for (int i = 0; i < 8; ++i) {
        EXPECT_TRUE(crowd.accepting);
        crowd.admission.add();
    }
    for (int i = 0; i < 3; ++i) {
        EXPECT_FALSE(crowd.accepting);
        crowd.admission.remove(Standing::kHalfOpen);
        crowd.turn();
    }
    EXPECT_TRUE(crowd.accepting);
    EXPECT_EQ(crowd.admission.status().accept_pauses, 1U);
}

TEST(Admission, AcceptsASecondsWorthAndThenAtItsRate) {
    Crowd crowd({.accept_rate_max = 2});
    crowd.admission.add();
    crowd.admission.add();
    crowd.turn(100);
    EXPECT_FALSE(crowd.accepting);
    EXPECT_EQ(crowd.clock.wake, 400U);
    crowd.turn(400);
    EXPECT_TRUE(crowd.accepting);
}

TEST(Admission, AStrangerDoesNotUseUpTheRateOfAClientId) {
    Crowd crowd({.client_rate_max = 1});
    EXPECT_TRUE(crowd.admission.admit_client("c", "192.0.2.1"));
    EXPECT_FALSE(crowd.admission.admit_client("c", "192.0.2.1"));
    EXPECT_TRUE(crowd.admission.admit_client("c", "192.0.2.2"));
    EXPECT_EQ(crowd.admission.status().refused_client, 1U);
}

TEST(Admission, HandshakesBeginInOrderAsPlacesComeFree) {
    Crowd crowd({.tls_handshakes_max = 3});
    for (std::uint64_t nonce = 1; nonce <= 6; ++nonce) {
        crowd.admission.queue_handshake(nonce);
    }
    crowd.closed = {2};
    EXPECT_EQ(crowd.turn(), (Nonces{1, 3}));
    EXPECT_EQ(crowd.clock.wake, 0U);
    EXPECT_EQ(crowd.turn(), Nonces{4});
    EXPECT_EQ(crowd.turn(), Nonces{});
    crowd.admission.end_handshake(3);
    EXPECT_EQ(crowd.turn(), Nonces{5});
}

TEST(Admission, ADearHandshakeIsTheLastOfItsTurn) {
    Crowd crowd;
    crowd.handshake_ms = 7;
    crowd.admission.queue_handshake(1);
    crowd.admission.queue_handshake(2);
    EXPECT_EQ(crowd.turn(), Nonces{1});
    EXPECT_EQ(crowd.clock.wake, 0U);
    EXPECT_EQ(crowd.turn(), Nonces{2});
}

TEST(Admission, NobodyComesInOrShakesHandsWhileTheCoreIsCrowded) {
    Crowd crowd;
    crowd.crowded = true;
    crowd.admission.add();
    crowd.admission.queue_handshake(1);
    EXPECT_EQ(crowd.turn(), Nonces{});
    EXPECT_FALSE(crowd.accepting);
    crowd.crowded = false;
    EXPECT_EQ(crowd.turn(), Nonces{1});
    EXPECT_TRUE(crowd.accepting);
}

TEST(Admission, ASlowHandshakeGivesItsPlaceUpOnce) {
    Crowd crowd({.tls_handshakes_max = 1});
    for (std::uint64_t nonce = 1; nonce <= 3; ++nonce) {
        crowd.admission.queue_handshake(nonce);
    }
    EXPECT_EQ(crowd.turn(), Nonces{1});
    EXPECT_EQ(crowd.turn(1'500), Nonces{});
    EXPECT_EQ(crowd.clock.wake, 500U);
    EXPECT_EQ(crowd.turn(500), Nonces{2});
    crowd.admission.end_handshake(1);
    EXPECT_EQ(crowd.turn(), Nonces{});
}

TEST(Admission, ConnectsGoInOrderAndNobodyPassesTheQueue) {
    Crowd crowd({.connects_in_flight_max = 2});
    EXPECT_TRUE(crowd.admission.connect_may_go());
    for (std::uint64_t nonce = 1; nonce <= 5; ++nonce) {
        crowd.queue(nonce);
    }
    EXPECT_FALSE(crowd.admission.connect_may_go());
    crowd.closed = {2};
    EXPECT_EQ(crowd.turn(), (Nonces{1, 3}));
    crowd.admission.move(Standing::kOpening, Standing::kOnline);
    crowd.admission.move(Standing::kOpening, Standing::kOnline);
    crowd.room = false;
    EXPECT_EQ(crowd.turn(), Nonces{4}) << "the core has no room for more";
}

TEST(Admission, TheQueueIsBoundedInNumberAndBytes) {
    Crowd crowd({.connect_queue_max = 2});
    EXPECT_TRUE(crowd.queue(1, 63 * kMiB));
    EXPECT_FALSE(crowd.queue(2, kMiB + 1));
    EXPECT_TRUE(crowd.queue(3));
    EXPECT_FALSE(crowd.queue(4));
    crowd.turn();
    EXPECT_TRUE(crowd.queue(5, 64 * kMiB));
}

TEST(Admission, AnOwnerThatFillsTheQueueLeavesAReserve) {
    Crowd crowd({.connect_queue_max = 90});
    const auto fill = [&crowd](std::string_view owner, std::size_t bytes) {
        int queued = 0;
        while (crowd.queue(1, bytes, owner)) {
            ++queued;
        }
        return queued;
    };
    EXPECT_EQ(fill("red", 20), 90);
    EXPECT_EQ(fill("blue", 20), 10);
    crowd.turn();
    EXPECT_EQ(fill("blue", kMiB), 64);
    EXPECT_EQ(fill("red", kMiB), 7) << "what has left the queue does not count for it";
}

TEST(Admission, TheRefusedWaitAsLongAsTheQueueWillTake) {
    Crowd crowd({.connects_in_flight_max = 10});
    for (std::uint64_t nonce = 1; nonce <= 60; ++nonce) {
        crowd.queue(nonce);
    }
    crowd.turn();
    EXPECT_EQ(crowd.retries(), std::pair(30U, 60U)) << "nothing is answered";
    for (int i = 0; i < 10; ++i) {
        crowd.admission.move(Standing::kOpening, Standing::kOnline);
    }
    crowd.turn(1'000);
    EXPECT_EQ(crowd.retries(), std::pair(5U, 10U)) << "40 wait, and 10 go in a second";
}

TEST(Admission, TheOverdueStayAwayNoLongerThanTheyWaited) {
    Crowd crowd({.connects_in_flight_max = 10});
    for (std::uint64_t nonce = 1; nonce <= 60; ++nonce) {
        crowd.queue(nonce);
    }
    crowd.turn();
    for (const auto& [waited_s, most_s] : {std::pair(10U, 10U), std::pair(3'600U, 60U)}) {
        std::set<unsigned> all;
        for (int i = 0; i < 1'000; ++i) {
            all.insert(crowd.admission.refuse_overdue(waited_s));
        }
        EXPECT_EQ(*all.begin(), 1U);
        EXPECT_EQ(*all.rbegin(), most_s);
    }
    EXPECT_EQ(crowd.admission.status().refused_busy, 2'000U);
}

TEST(Admission, EarlyBytesCountOnceForEachConnection) {
    Crowd crowd;
    EXPECT_TRUE(crowd.admission.keep_early(1, 10 * kMiB));
    EXPECT_TRUE(crowd.admission.keep_early(1, 16 * kMiB));
    EXPECT_FALSE(crowd.admission.keep_early(2, 1));
    crowd.admission.keep_early(1, 0);
    EXPECT_TRUE(crowd.admission.keep_early(2, 16 * kMiB));
}

}  // namespace
}  // namespace causeway::transport
