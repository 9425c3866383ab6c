#include "gateway/access/transport/lobby.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "test/gateway/access/transport/manual_clock.h"

namespace causeway::transport::lobby_test {

// Its guests have no sockets. Those named x have left.
struct Door final : Lobby::Host {
    explicit Door(std::size_t size_max) : lobby(size_max, 10'000, clock, *this) {}
    void set_listening(bool now) override { listening = now; }
    void let_in(Lobby::Guest guest) override { names += guest.host; }
    [[nodiscard]] std::uint64_t core_window() const override { return window; }
    [[nodiscard]] bool has_left(const Lobby::Guest& guest) const override {
        return guest.host == "x";
    }
    void enter(std::string name) { lobby.enter({nullptr, std::move(name)}); }

    ManualClock clock;
    Lobby lobby;
    bool listening = false;
    std::uint64_t window = 0;
    std::string names;
};

TEST(Lobby, LetsInSomeInEachTurnAndNobodyPasses) {
    Door door(100);
    door.lobby.set_open(true);
    for (unsigned i = 0; i < Lobby::kPerTurn; ++i) {
        door.enter("");
    }
    door.enter("a");
    door.lobby.end_turn();
    door.enter("b");
    EXPECT_EQ(door.names, "");
    EXPECT_EQ(door.clock.wake, 0U);
    door.lobby.end_turn();
    EXPECT_EQ(door.names, "ab");
}

TEST(Lobby, TheLastGoFirstWhenTheLineIsLong) {
    Door door(3);
    for (const char* name : {"a", "b", "c"}) {
        door.enter(name);
    }
    EXPECT_FALSE(door.listening);
    door.clock.now += Lobby::kLongMs;
    door.lobby.set_open(true);
    door.lobby.end_turn();
    EXPECT_EQ(door.names, "cba");
    EXPECT_TRUE(door.listening);
}

// If the overdue went first, each would be about to give up by the time that it is answered.
TEST(Lobby, TheOverdueGetFewPlacesAndThoseThatHaveLeftNone) {
    Door door(100);
    for (const char name : std::string("xabcd")) {
        door.enter({name});
    }
    door.clock.now += 10'000;
    for (const char name : std::string("0123456789")) {
        door.enter({name});
    }
    door.lobby.set_open(true);
    door.lobby.end_turn();
    EXPECT_EQ(door.names, "9876543a210dcb");
    EXPECT_EQ(door.lobby.gave_up(), 1U);
}

TEST(Lobby, ATurnLetsInNoMoreThanTheCoreTakesAtATime) {
    Door door(100);
    door.window = 2;
    door.lobby.set_open(true);
    for (const char name : std::string("abcde")) {
        door.enter({name});
    }
    door.lobby.end_turn();
    EXPECT_EQ(door.names, "ab");
    door.lobby.end_turn();
    EXPECT_EQ(door.names, "abcd");
}

TEST(Lobby, WithoutPlacesItListensOnlyWhileItIsOpen) {
    Door door(0);
    door.lobby.set_open(true);
    EXPECT_TRUE(door.listening);
    for (unsigned i = 0; i < 2 * Lobby::kPerTurn; ++i) {
        door.enter("");
    }
    EXPECT_EQ(door.lobby.size(), 0U);
    door.lobby.set_open(false);
    EXPECT_FALSE(door.listening);
}

}  // namespace causeway::transport::lobby_test
