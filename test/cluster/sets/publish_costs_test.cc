// A leader cuts a burst into entries by what its publishes will cost, whichever way they come.
#include "cluster/sets/publish_costs.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/message/body.h"
#include "core/message/peer.h"
#include "core/message/readers.h"
#include "test/cluster/sets/core_world.h"

namespace causeway::node::publish_costs_test {

constexpr std::uint64_t kSessions = 1'024;
constexpr std::uint16_t kMessages = 200;

class WideTopic : public CoreTest {
protected:
    void SetUp() override {
        lead_beside_another();
        attach();
        std::string frames;
        for (std::uint64_t epoch = 1; epoch <= sessions; ++epoch) {
            const std::string id = topic + std::to_string(epoch);
            Open open;
            open.client_id = id;
            open.nonce = epoch;
            add(open, frames);
            const std::string filter = filter_of(epoch);
            Subscribe subscribe;
            subscribe.epoch = epoch;
            subscribe.filters.emplace_back().filter = filter;
            add(subscribe, frames);
        }
        send(frames);
        run(100);
    }
    [[nodiscard]] virtual std::string filter_of(std::uint64_t /*epoch*/) const { return topic; }
    [[nodiscard]] std::string own_topic() const {
        std::string key = "p/t";
        while (options_.founding_slots.set_of(key) != kSet) {
            key += "t";
        }
        return key + "/up";
    }
    void on_news(GroupId, const replica::Route&, Index,
                 std::shared_ptr<const StreamOutputs> outputs) override {
        if (outputs != nullptr) {
            if (outputs->brake != Brake::kUnchanged) {
                brakes.emplace_back(outputs->brake, delivered);
                wide_filters = outputs->wide_filters;
            }
            delivered += outputs->deliveries.size();
            most_in_entry = std::max<std::uint64_t>(most_in_entry, outputs->deliveries.size());
            delivered_at_answer = outputs->results.empty() ? delivered_at_answer : delivered;
        }
    }
    void publish_all(const std::string& to) {
        Publish publish;
        publish.topic = to;
        publish.body = body;
        std::string frames;
        for (int i = 0; i < kMessages; ++i) {
            add(publish, frames);
        }
        send(frames);
    }
    void send_items(std::uint64_t first, std::uint64_t count, bool ahead) {
        PeerItem item;
        item.kind = PeerItemKind::kMessage;
        item.topic = topic;
        item.body = body;
        std::string bytes;
        encode(item, bytes);
        std::string items;
        for (std::uint64_t n = first; n < first + count; ++n) {
            append_peer_item(n, bytes, items);
        }
        wire::Frame frame = wire::PeerItems{kOther, kSet, first, items, Term(5), 0, ahead};
        core->on_frame(NodeId(2), frame);
    }
    void expect_bounded_entries() {
        run(100);
        EXPECT_EQ(delivered, kSessions * kMessages);
        EXPECT_EQ(most_in_entry, state::kApplyCostPerSlice);
    }

    std::uint64_t sessions = kSessions;
    std::string topic = own_topic();
    std::string body = make_body({}, "x");
    std::uint64_t delivered = 0;
    std::vector<std::pair<Brake, std::uint64_t>> brakes;  // each with `delivered` by then
    std::string wide_filters;
    std::uint64_t most_in_entry = 0;
    std::uint64_t delivered_at_answer = 0;
};

class VeryWideTopic : public WideTopic {
protected:
    VeryWideTopic() { sessions = state::kApplyCostToBrake; }
};

TEST_F(VeryWideTopic, IsNamedToTheLoopsWhileOnePublishWouldBrake) {
    EXPECT_TRUE(any_filter_matches(wide_filters, topic));
    Unsubscribe unsubscribe;
    unsubscribe.epoch = 1;
    unsubscribe.filters.emplace_back(topic);
    std::string frames;
    add(unsubscribe, frames);
    send(frames);
    run(100);
    EXPECT_EQ(wide_filters, "");
}

TEST_F(WideTopic, SinglePublishes) {
    publish_all(topic);
    expect_bounded_entries();
}

TEST_F(WideTopic, BrakesItsPublishersOnceAndThenWhileABurstWaitsForApply) {
    using Brakes = decltype(brakes);
    EXPECT_EQ(std::exchange(brakes, {}), (Brakes{{Brake::kShut, 0}, {Brake::kOpen, 0}}));
    publish_all(topic + "/narrow");
    run(100);
    EXPECT_TRUE(brakes.empty());
    publish_all(topic);
    run(100);
    ASSERT_EQ(brakes.size(), 2U);
    EXPECT_EQ(brakes[0], std::pair(Brake::kShut, std::uint64_t{0}));
    EXPECT_EQ(brakes[1].first, Brake::kOpen);
    EXPECT_GE(brakes[1].second + state::kApplyCostPerSlice / 4, kSessions * kMessages);
}

TEST_F(WideTopic, ARunAtALeaderThatWasElectedAgain) {
    lane->find_set(kSet)->on_role(kSet, true);
    ask(wire::AttachStream{kSet, 0, 1, stream_, state_->machine().applied()});
    run(10);
    std::string messages;
    for (std::uint16_t id = 1; id <= kMessages; ++id) {
        append_run_message({{}, body, 0, id, false, false}, messages);
    }
    const std::string client = topic + "1";
    std::string frames;
    add(PublishRun{1, client, true, topic, {}, {}, {}, {}, messages}, frames);
    send(frames);
    expect_bounded_entries();
}

TEST_F(WideTopic, ItemsOfAnotherSet) {
    send_items(1, kMessages, false);
    run(100);
    EXPECT_EQ(delivered, kSessions * kMessages);
    EXPECT_EQ(most_in_entry, state::kApplyCostPerSlice / 2);
    EXPECT_GT(acks_sent_, 1) << "the sender hears of progress within the frame";
}

TEST_F(WideTopic, TheSetsOwnClientsPassTheFramesThatAnotherSetSendsAhead) {
    constexpr std::uint64_t kFrameItems = 70;
    for (std::uint64_t first = 1; first <= 4 * kFrameItems; first += kFrameItems) {
        send_items(first, kFrameItems, first != 1);
    }
    publish_all(topic + "/other");
    run(100);
    EXPECT_EQ(delivered_at_answer, state::kApplyCostPerSlice / 2);
    EXPECT_EQ(delivered, 4 * kSessions * kFrameItems);
}

// A sender that hears nothing for 300 ms sends a frame again, with further items at its end.
TEST_F(WideTopic, TheSetsOwnClientsPassTheFramesThatAnotherSetRepeats) {
    for (std::uint64_t items = 100; items <= 300; items += 100) {
        send_items(1, items, false);
    }
    publish_all(topic + "/other");
    run(100);
    EXPECT_EQ(delivered_at_answer, state::kApplyCostPerSlice / 2);
    EXPECT_EQ(delivered, 300 * kSessions);
}

TEST_F(WideTopic, OtherTopicsStillShareOneEntry) {
    const Index before = state_->machine().applied();
    publish_all(topic + "/other");
    run(100);
    EXPECT_EQ(state_->machine().applied(), before.next());
}

class FewSubscribers : public WideTopic {
protected:
    static constexpr std::uint64_t kFrameItems = 2'000;
    static constexpr std::uint64_t kItems = 20 * kFrameItems;

    // Returns how many copies of a burst from another set a command of the set's own waited for.
    std::uint64_t copies_before_a_command(std::uint64_t first) {
        const std::uint64_t before = delivered;
        for (std::uint64_t n = 0; n < kItems; n += kFrameItems) {
            send_items(first + n, kFrameItems, n != 0);
        }
        publish_all(topic + "/other");
        run(200);
        EXPECT_EQ(delivered - before, sessions * kItems);
        return delivered_at_answer - before;
    }
};

class EightSubscribers : public FewSubscribers {
protected:
    EightSubscribers() { sessions = 8; }
};

TEST_F(EightSubscribers, MakeAFilterWide) {
    EXPECT_LE(copies_before_a_command(1), state::kApplyCostPerSlice / 2);
    EXPECT_FALSE(brakes.empty());
}

// Eight filters match the topic, and each has seven subscribers.
class NarrowFilters : public FewSubscribers {
protected:
    NarrowFilters() { sessions = 56; }
    [[nodiscard]] std::string filter_of(std::uint64_t epoch) const override {
        const std::string middle = topic.substr(2, topic.size() - 5);
        return std::string((epoch & 1U) != 0 ? "+/" : "p/") + ((epoch & 2U) != 0 ? "+" : middle) +
               ((epoch & 4U) != 0 ? "/+" : "/up");
    }
};

TEST_F(NarrowFilters, ItemsOfAnotherSetArePacedByWhatTheLastOnesCost) {
    EXPECT_EQ(copies_before_a_command(1), 4'096 * sessions);
    EXPECT_LT(copies_before_a_command(kItems + 1), state::kApplyCostPerSlice / 2 + sessions);
    EXPECT_TRUE(brakes.empty()) << "no filter is wide";
}

TEST(PublishCosts, AddUpOverFiltersAndRepublishes) {
    PublishCosts costs;
    costs.update_subscription_counts({{"a/#", 100}, {"+/b", 40}}, true);
    RouteOutput republish;
    republish.kind = RouteKind::kRepublish;
    republish.target = "c/b";
    std::string outputs;
    append_route_output(republish, outputs);
    EXPECT_EQ(costs.cost_of("a/b", outputs), 180U);
    costs.update_subscription_counts({{"a/#", -100}, {"+/b", 1}}, false);
    EXPECT_EQ(costs.cost_of("a/b"), 41U);
}

}  // namespace causeway::node::publish_costs_test
