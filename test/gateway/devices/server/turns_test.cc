// What a loop does in one turn and what it leaves for the next: the loop runs on the test's own
// thread, a turn at a time, over a core that is the test's own too.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/message/body.h"
#include "gateway/access/identity/known_logins.h"
#include "gateway/access/identity/slow_workers.h"
#include "gateway/devices/server/shard.h"
#include "test/gateway/devices/server/client.h"

namespace causeway::net {
namespace turns_test {

using namespace std::string_literals;

const std::string kPing = "\xC0\0"s;
const std::string kPong = "\xD0\0"s;
constexpr std::uint64_t kPerTurn = 1'024;      // connections that something is handed out to
constexpr std::uint64_t kLatePerTurn = 8'192;  // deliveries that had to wait
constexpr std::uint64_t kEpoch = 7;            // of every session

// Says yes to everything a turn later.
class YesCore final : public Submitter {
public:
    YesCore(io::Loop& loop, SubmitterEvents& events, const bool& full, const bool& away)
        : loop_(loop), events_(events), full_(full), away_(away) {}

    [[nodiscard]] GroupId home(std::string_view) const override { return sets_[0]; }
    bool submit_to(GroupId, std::string_view, const CommandTag& tag) override {
        holds ? held.push_back(tag) : answer(tag);
        return true;
    }
    void answer(const CommandTag& tag) {
        loop_.post([this, tag] {
            std::string opened;
            encode(OpenAnswer{kEpoch, 0, false}, opened);
            events_.on_result(tag, ResultCode::kOk, opened);
        });
    }
    bool withdraw(std::string_view, const CommandTag&) override { return false; }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return sets_; }
    void acknowledge(std::string_view, const AckRange&, bool) override {}
    bool submit_unlogged(std::string_view, const Publish& publish) override {
        if (on_unlogged) {
            on_unlogged(publish);
        }
        return !full_;
    }
    [[nodiscard]] bool has_room(GroupId) const override { return !full_; }
    [[nodiscard]] bool available(GroupId) const override { return !away_; }
    [[nodiscard]] bool all_available() const override { return !away_; }
    void flush() override {}

    std::function<void(const Publish&)> on_unlogged;
    bool holds = false;  // The test answers by itself.
    std::vector<CommandTag> held;

private:
    io::Loop& loop_;
    SubmitterEvents& events_;
    const bool& full_;
    const bool& away_;
    std::vector<GroupId> sets_{GroupId(1)};
};

// With what the gateway adds to them.
ShardOptions completed(ShardOptions options) {
    options.auth.known_logins = std::make_shared<identity::KnownLogins>("key");
    return options;
}

class Turns : public testing::Test {
protected:
    explicit Turns(const ShardOptions& options = {}, bool core_away = false)
        : core_away_(core_away),
          shard_(completed(options), workers_, counts_, choices_, consumers_) {
        ListenerOptions listener;
        listener.policy.anonymous = true;
        port_ = *shard_.listeners().listen(listener);
        shard_.attach([this](io::Loop& loop, SubmitterEvents& events) {
            auto core = std::make_unique<YesCore>(loop, events, core_full_, core_away_);
            core_ = core.get();
            return core;
        });
    }
    ~Turns() override {
        bool done = false;
        shard_.shut_down(0, [&] { done = true; });
        while (!done) {
            turn();
        }
        turn();  // what ended is freed
    }
    void turn() {
        shard_.loop().post([] {});  // does not wait
        shard_.loop().turn();
    }
    // The nth client of a test is in the shard's nth place.
    std::unique_ptr<Client> connect(char keep_alive_s = 60) {
        auto client = std::make_unique<Client>(port_);
        client->send(packet(0x10, text("MQTT") + "\4\2\0"s + keep_alive_s + text("c")));
        const std::uint64_t before = shard_.status().online;
        while (shard_.status().online == before) {
            turn();
        }
        turn();
        EXPECT_EQ(client->receive(4), "\x20\2\0\0"s);
        return client;
    }
    static std::uint64_t nonce(std::uint64_t client) { return client << 32 | 1; }
    static void add(StreamOutputs& outputs, std::uint64_t client, std::uint32_t message) {
        Delivery delivery;
        delivery.nonce = nonce(client);
        delivery.epoch = kEpoch;
        delivery.message = message;
        outputs.deliveries.push_back(delivery);
    }
    static void add(StreamOutputs& outputs, std::string_view payload) {
        outputs.messages.push_back(
            Message{SharedBytes::copy("t"), SharedBytes::take(make_body({}, payload)), 0});
    }
    static std::string delivered(std::string_view payload) {
        return packet(0x30, text("t") + std::string(payload));
    }
    std::uint64_t sent() { return shard_.status().sessions.deliveries_sent[0]; }

    YesCore* core_ = nullptr;
    bool core_full_ = false;
    bool core_away_ = false;  // some set cannot be reached
    identity::SlowWorkers workers_{1, 1};
    identity::ProductCounts counts_;
    identity::PskChoices choices_;
    std::atomic<std::size_t> consumers_ = 0;
    Shard shard_;
    std::uint16_t port_ = 0;
};

TEST_F(Turns, OthersAreHeardBetweenTheSlicesOfAFanOut) {
    const auto subscriber = connect();
    const auto other = connect();
    StreamOutputs outputs;
    std::string wanted;
    for (std::uint32_t i = 0; i < 20'000; ++i) {
        add(outputs, std::to_string(i));
        add(outputs, 0, i);
        wanted += delivered(std::to_string(i));
    }
    other->send(kPing);
    shard_.on_outputs(outputs);
    EXPECT_EQ(sent(), kPerTurn);
    StreamOutputs next;  // stays behind them
    add(next, "last");
    add(next, 0, 0);
    shard_.on_outputs(next);
    wanted += delivered("last");
    EXPECT_EQ(sent(), kPerTurn);
    turn();  // reads the PINGREQ
    turn();
    EXPECT_EQ(sent(), kPerTurn + kLatePerTurn);
    EXPECT_EQ(other->receive(2), kPong);
    // The kernel takes only so much that is not read, so the loop must go on meanwhile.
    auto got = std::async(std::launch::async, [&] { return subscriber->receive(wanted.size()); });
    while (got.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready) {
        turn();
    }
    EXPECT_EQ(got.get(), wanted);
}

// So that it takes one write for many messages, not one for each.
TEST_F(Turns, WhatWaitsIsHandedOutConnectionByConnection) {
    constexpr std::uint32_t kMessages = 5'000;
    std::vector<std::unique_ptr<Client>> subscribers;
    for (int i = 0; i < 4; ++i) {
        subscribers.push_back(connect());
    }
    StreamOutputs outputs;
    std::string wanted;
    for (std::uint32_t i = 0; i < kMessages; ++i) {
        add(outputs, std::to_string(i));
        wanted += delivered(std::to_string(i));
        for (std::uint64_t client = 0; client < subscribers.size(); ++client) {
            add(outputs, client, i);
        }
    }
    shard_.on_outputs(outputs);
    turn();
    turn();
    EXPECT_EQ(sent(), kPerTurn + kLatePerTurn);
    turn();  // flushes it
    EXPECT_EQ(subscribers[0]->receive(wanted.size()), wanted) << "all of the first one's";
    while (sent() != kMessages * subscribers.size()) {
        turn();
    }
    turn();
    for (std::size_t i = 1; i < subscribers.size(); ++i) {
        EXPECT_EQ(subscribers[i]->receive(wanted.size()), wanted);
    }
}

class SmallOutput : public Turns {
protected:
    static constexpr std::uint32_t kBytesMax = 128 << 10;
    SmallOutput()
        : Turns({.limits = {}, .output_bytes_max = kBytesMax, .admission = {}, .auth = {}}) {}
};

TEST_F(SmallOutput, WhoReadsGetsAllOfARound) {
    const std::string payload(40, 'x');
    const auto subscriber = connect();
    StreamOutputs outputs;
    add(outputs, payload);
    constexpr std::uint64_t kMessages = kPerTurn + kLatePerTurn;
    for (std::uint64_t i = 0; i < kMessages; ++i) {
        add(outputs, 0, 0);
    }
    ASSERT_GT(kLatePerTurn * payload.size(), 2 * kBytesMax);
    shard_.on_outputs(outputs);
    std::uint64_t read = 0;
    while (read != kMessages && shard_.status().sessions.deliveries_dropped_full == 0) {
        const std::size_t bytes = (sent() - read) * delivered(payload).size();
        read = sent();
        turn();
        ASSERT_EQ(subscriber->receive(bytes).size(), bytes);
    }
    EXPECT_EQ(read, kMessages);
}

class OneConnectAtATime : public Turns {
protected:
    OneConnectAtATime()
        : Turns({.limits = {}, .admission = {.connects_in_flight_max = 1}, .auth = {}}) {}
};

// A timer or a new ban would look for the CONNECT of one that still counts as queued.
TEST_F(OneConnectAtATime, WhoHasLeftIsOutOfTheQueueBeforeItsEndIsTold) {
    constexpr std::size_t kLeaving = std::size_t{4} * io::kEndsPerTurn;
    core_->holds = true;
    std::vector<std::unique_ptr<Client>> clients;
    while (clients.size() <= kLeaving) {
        clients.push_back(std::make_unique<Client>(port_));
        clients.back()->send(packet(0x10, text("MQTT") + "\4\2\0\x3C"s + text("c")));
        while (core_->held.size() + shard_.status().connect_queue != clients.size()) {
            turn();
        }
    }
    clients.resize(1);
    core_->holds = false;
    core_->answer(core_->held.front());
    while (shard_.status().connect_queue == kLeaving) {
        turn();
    }
    EXPECT_GT(shard_.status().connections, 1U);
    EXPECT_EQ(shard_.status().connect_queue, 0U);
    while (shard_.status().connections != 1) {
        turn();
    }
}

TEST_F(Turns, WhatWaitsForWhoIsGoneIsDropped) {
    const auto gone = connect();
    const auto stays = connect();
    StreamOutputs outputs;
    add(outputs, "x");
    for (int i = 0; i < 2'000; ++i) {
        add(outputs, 0, 0);
        add(outputs, 1, 0);
    }
    shard_.on_outputs(outputs);
    EXPECT_EQ(sent(), kPerTurn);
    StreamOutputs takeover;  // does not wait
    takeover.takeovers.push_back(Takeover{nonce(0), kEpoch});
    shard_.on_outputs(takeover);
    EXPECT_EQ(shard_.status().sessions.takeovers, 1U);
    turn();
    const auto third = connect();  // in the place of the first
    while (sent() != kPerTurn / 2 + 2'000) {
        turn();
    }
    turn();
    EXPECT_EQ(stays->receive(2'000 * delivered("x").size()).size(), 2'000 * delivered("x").size());
    third->send(kPing);
    turn();
    turn();
    EXPECT_EQ(third->receive(2), kPong) << "nothing of the first client's";
}

TEST_F(Turns, WhatWaitsIsBounded) {
    const auto client = connect();
    StreamOutputs many;
    add(many, "x");
    for (std::uint64_t i = 0; i <= kPerTurn; ++i) {
        add(many, 0, 0);
    }
    shard_.on_outputs(many);  // one waits
    EXPECT_EQ(sent(), kPerTurn);
    StreamOutputs large;
    add(large, std::string(1U << 20, 'x'));
    add(large, 0, 0);
    const auto handed_out = [&] {
        return sent() + shard_.status().sessions.deliveries_dropped_full;
    };
    for (int i = 0; i < 15; ++i) {
        shard_.on_outputs(large);
    }
    EXPECT_EQ(handed_out(), kPerTurn);
    for (int i = 0; i < 30; ++i) {
        shard_.on_outputs(large);
    }
    EXPECT_GE(handed_out(), kPerTurn + 15);
}

// Its core does not keep up, so what its client sends is not read. That is not the client's fault.
TEST_F(Turns, WhoIsNotReadIsNotSilent) {
    const auto active = connect(1);
    const auto silent = connect(2);
    core_full_ = true;
    active->send(kPing);
    while (shard_.status().sessions.keep_alive_timeouts == 0) {
        shard_.loop().turn();
    }
    while (shard_.status().connections != 1) {
        turn();
    }
    turn();
    EXPECT_EQ(silent->receive_rest(), "");
    core_full_ = false;
    shard_.on_room();
    turn();
    EXPECT_EQ(active->receive(2), kPong);
}

TEST_F(Turns, OnePacketDoesNotWaitForTheBacklogOfOthersWhichGoOnInTurns) {
    std::vector<std::unique_ptr<Client>> clients(4);
    std::generate(clients.begin(), clients.end(), [this] { return connect(); });
    core_full_ = true;
    const std::string sent[] = {delivered("a") + delivered("a") + delivered("a"),
                                delivered("b") + delivered("b") + delivered("b"), delivered("1"),
                                delivered("2")};
    for (std::size_t i = 0; i < clients.size(); ++i) {
        clients[i]->send(sent[i]);
        while (shard_.status().paused == i) {
            turn();
        }
    }
    std::string taken;
    core_->on_unlogged = [&](const Publish& publish) {
        taken += publish.body.back();
        core_full_ = true;
    };
    for (int room = 0; room < 8; ++room) {
        shard_.on_room();  // of another set
        core_full_ = false;
        shard_.on_room();
    }
    EXPECT_EQ(taken, "a12babab");
    core_->on_unlogged = nullptr;
    core_full_ = false;
    shard_.on_room();
}

// The core does not keep up, so it is not read; then it leaves with bytes unread, which resets the
// connection, and the next write finds that out.
TEST_F(Turns, WhatWasSentBeforeAResetIsTaken) {
    auto client = connect();
    StreamOutputs outputs;
    add(outputs, "x");
    add(outputs, 0, 0);
    shard_.on_outputs(outputs);
    turn();
    core_full_ = true;
    client->send(kPing);
    turn();
    client->send(delivered("last") + "\xE0\0"s);
    client.reset();
    shard_.on_outputs(outputs);
    turn();
    turn();
    EXPECT_EQ(shard_.status().sessions.publishes_received[0], 0U);
    core_full_ = false;
    shard_.on_room();
    while (shard_.status().connections != 0) {
        turn();
    }
    EXPECT_EQ(shard_.status().sessions.publishes_received[0], 1U);
    EXPECT_EQ(shard_.status().sessions.unlogged_passed, 1U);
}

TEST_F(Turns, WhatHasComeIsTakenBeforeAnOrderlyEnd) {
    const auto one = connect();
    const auto held_back = connect();
    core_full_ = true;
    held_back->send(delivered("held back"));
    turn();
    turn();
    core_full_ = false;
    one->send(delivered("last"));
    bool done = false;
    shard_.shut_down(60'000, [&] { done = true; });
    turn();
    turn();
    EXPECT_FALSE(done);
    shard_.on_room();
    while (!done) {
        turn();
    }
    EXPECT_EQ(shard_.status().sessions.unlogged_passed, 2U);
    EXPECT_EQ(shard_.status().connections, 0U);
}

class Starting : public Turns {
protected:
    explicit Starting(std::uint32_t core_wait_ms = 60'000)
        : Turns({.limits = {}, .core_wait_ms = core_wait_ms, .admission = {}, .auth = {}}, true) {}
};

TEST_F(Starting, TheFirstClientsWaitForTheCore) {
    Client first(port_);
    first.send(packet(0x10, text("MQTT") + "\4\2\0\74"s + text("c")));
    for (int i = 0; i < 10; ++i) {
        turn();
    }
    EXPECT_EQ(shard_.status().accepted, 0U);
    core_away_ = false;
    while (shard_.status().online == 0) {
        turn();
    }
    turn();
    EXPECT_EQ(first.receive(4), "\x20\2\0\0"s);
    EXPECT_EQ(shard_.status().accept_pauses, 0U);
}

class StartingInVain : public Starting {
protected:
    StartingInVain() : Starting(1) {}
};

TEST_F(StartingInVain, AndAreToldWhenItDoesNotCome) {
    Client first(port_);
    first.send(packet(0x10, text("MQTT") + "\4\2\0\74"s + text("c")));
    while (shard_.status().sessions.connects_refused == 0) {
        turn();
    }
    turn();
    EXPECT_EQ(first.receive(4), "\x20\2\0\3"s);
}

}  // namespace turns_test
}  // namespace causeway::net
