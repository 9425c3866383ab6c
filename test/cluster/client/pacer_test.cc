// The window for the commands of a storm: INV-paced.
#include "cluster/client/pacer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <string>

#include "core/base/random.h"

namespace causeway::node::pacer_test {

// The number is the connection's slot and its epoch.
ConnectStormPacer::HeldCommand command(CommandKind kind, std::uint32_t number) {
    std::string bytes(1, static_cast<char>(kind));
    ByteWriter(bytes).varint(number);
    return {CommandTag{number, 1, static_cast<std::uint64_t>(kind)}, bytes};
}

Pacing figures_of(const ConnectStormPacer& pacer) {
    Pacing figures;
    pacer.add_statistics_to(figures);
    return figures;
}

// A set that takes `each_us` for a command, and whose answers need `base_ms` more. Many CLOSEs
// wait.
struct Storm {
    // Returns the longest delay.
    MonoMs run(MonoMs ms, std::uint64_t each_us, MonoMs base_ms) {
        MonoMs longest = 0;
        for (const MonoMs end = now + ms; now < end; ++now) {
            for (; !due.empty() && due.front() <= now; due.pop_front()) {
                pacer.on_command_answered(now);
            }
            while (figures_of(pacer).closes < 2'000 && pacer.must_hold_new_command(now)) {
                pacer.hold_command(command(CommandKind::kClose, 1));
            }
            while (pacer.take_next_sendable() || !pacer.must_hold_new_command(now)) {
                pacer.on_command_sent(now);
                busy_until_us = std::max(busy_until_us, now * 1000) + each_us;
                due.push_back(busy_until_us / 1000 + base_ms);
                longest = std::max(longest, due.back() - now);
            }
        }
        return longest;
    }
    ConnectStormPacer pacer;
    MonoMs now = 1'000;
    std::uint64_t busy_until_us = 0;
    std::deque<MonoMs> due;
};

TEST(Pacer, KeepsASlowSetBusyWithoutALongQueue) {
    Storm storm;
    storm.run(500, 1, 2);
    EXPECT_EQ(figures_of(storm.pacer).window, 1024U);
    storm.run(2'000, 500, 2);
    EXPECT_LE(storm.run(5'000, 500, 2), 70U);
    EXPECT_GE(storm.busy_until_us, storm.now * 1000);
    EXPECT_GE(figures_of(storm.pacer).slowdowns, 4U);
    storm.run(20'000, 100'000, 2);
    EXPECT_EQ(figures_of(storm.pacer).window, 16U);
}

TEST(Pacer, ManyGatewaysShareTheSmallestWindow) {
    const std::map<std::size_t, std::uint64_t> smallest{
        {0, 16}, {4, 16}, {8, 8}, {54, 1}, {512, 1}};
    for (const auto& [gateways, window] : smallest) {
        Storm storm;
        storm.pacer.scale_window_to_gateway_count(gateways);
        EXPECT_EQ(figures_of(storm.pacer).window, 2 * window) << gateways;
        storm.run(500, 1, 2);
        EXPECT_EQ(figures_of(storm.pacer).window, 1024U) << gateways;
        storm.run(2'000, 500, 2);
        storm.run(30'000, 100'000, 2);
        EXPECT_EQ(figures_of(storm.pacer).window, window) << gateways;
    }
}

TEST(Pacer, ASlowDiskIsNoQueue) {
    Storm storm;
    storm.run(5'000, 1, 120);
    EXPECT_EQ(figures_of(storm.pacer).window, 1024U);
    EXPECT_EQ(figures_of(storm.pacer).slowdowns, 0U);
}

TEST(Pacer, TheWindowFollowsDisksThatAreSaidToBeSlow) {
    Storm storm;
    storm.run(5'000, 1, 1'400);
    EXPECT_EQ(storm.due.size(), 16U);
    storm.pacer.on_slow_disks(700, storm.now);
    storm.run(1'900, 1, 1'400);
    EXPECT_EQ(storm.due.size(), 14U * 16);
    storm.pacer.on_slow_disks(60'000, storm.now);
    storm.run(1'900, 1, 1'400);
    EXPECT_EQ(storm.due.size(), 1'024U);
    storm.run(5'000, 1, 1'400);
    EXPECT_EQ(storm.due.size(), 16U) << "nobody has said so lately";
}

TEST(Pacer, TheNextStormBeginsWithASmallWindow) {
    Storm storm;
    storm.run(500, 1, 2);
    EXPECT_FALSE(storm.pacer.clear().empty());
    EXPECT_FALSE(storm.pacer.must_hold_new_command(storm.now + 1'000));
    EXPECT_EQ(figures_of(storm.pacer).window, 32U);
}

class RandomPacing {
public:
    explicit RandomPacing(std::uint64_t seed)
        : random_(seed),
          options_{1, static_cast<std::uint32_t>(random_.between(1, 8)), 50,
                   random_.between(3, 200)},
          pacer_(options_) {}

    void step() {
        now_ += random_.below(40);
        const auto number = static_cast<std::uint32_t>(random_.below(next_));
        const std::uint64_t dice = random_.below(10);
        if (dice < 5) {
            submit();
        } else if (dice == 5) {
            take_out(pacer_.take_held_command_of_connection({number, 1, 0}), number,
                     CommandKind::kOpen);
        } else if (dice == 6) {
            take_out(pacer_.take_held_subscribe_of_epoch(number), number, CommandKind::kSubscribe);
        } else if (under_way_ != 0) {
            --under_way_;
            dice == 7 ? pacer_.on_command_withdrawn() : pacer_.on_command_answered(now_);
        }
        go_on();
    }

private:
    void submit() {
        constexpr CommandKind kKinds[] = {CommandKind::kOpen, CommandKind::kSubscribe,
                                          CommandKind::kClose};
        const CommandKind kind = kKinds[random_.below(3)];
        if (pacer_.must_hold_new_command(now_)) {
            lines_[kind].push_back(next_);
            pacer_.hold_command(command(kind, next_++));
            bytes_ += command(kind, next_ - 1).command.size();
        } else {
            EXPECT_EQ(bytes_, 0U);
            send();
        }
    }
    void send() {
        pacer_.on_command_sent(now_);
        ++under_way_;
    }
    // A SUBSCRIBE is found in either way.
    void take_out(const std::optional<ConnectStormPacer::HeldCommand>& held, std::uint32_t number,
                  CommandKind kind) {
        const auto erased =
            std::erase(lines_[kind], number) + std::erase(lines_[CommandKind::kSubscribe], number);
        ASSERT_EQ(held.has_value(), erased == 1);
        if (held) {
            EXPECT_EQ(held->tag.slot, number);
            bytes_ -= held->command.size();
            send();
        }
    }
    void go_on() {
        while (const auto held = pacer_.take_next_sendable()) {
            EXPECT_TRUE(under_way_ < figures_of(pacer_).window || bytes_ > options_.held_bytes_max);
            auto& line = lines_[static_cast<CommandKind>(held->tag.token)];
            ASSERT_FALSE(line.empty());
            EXPECT_EQ(held->tag.slot, line.front());
            line.pop_front();
            bytes_ -= held->command.size();
            send();
        }
        const Pacing figures = figures_of(pacer_);
        EXPECT_LE(bytes_, options_.held_bytes_max);
        EXPECT_TRUE(bytes_ == 0 || under_way_ >= figures.window);
        EXPECT_TRUE(figures.window >= options_.window_min && figures.window <= options_.window_max);
        EXPECT_EQ(figures.opens, lines_[CommandKind::kOpen].size());
        EXPECT_EQ(figures.closes, lines_[CommandKind::kClose].size());
    }

    Random random_;
    ConnectStormPacerOptions options_;
    ConnectStormPacer pacer_;
    std::map<CommandKind, std::deque<std::uint32_t>> lines_;
    MonoMs now_ = 0;
    std::uint32_t next_ = 1;
    std::size_t under_way_ = 0;
    std::size_t bytes_ = 0;
};

TEST(Pacer, KeepsItsInvariantsUnderRandomEvents) {
    for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        RandomPacing run(seed);
        for (int i = 0; i < 500 && !HasFailure(); ++i) {
            run.step();
        }
    }
}

}  // namespace causeway::node::pacer_test
