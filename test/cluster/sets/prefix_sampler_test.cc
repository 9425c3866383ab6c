// Which prefixes a set's leader reports.
#include "cluster/sets/prefix_sampler.h"

#include <functional>
#include <string>

#include <gtest/gtest.h>

namespace causeway::node::prefix_sampler_test {

class Sampling : public testing::Test {
protected:
    // One window in which `clients` take turns. `topic_of` gets the number of the message.
    void window(std::uint64_t per_s, std::uint64_t clients,
                const std::function<std::string(std::uint64_t)>& topic_of) {
        for (std::uint64_t i = 0; i < per_s * PrefixSampler::kWindowMs / 1'000; ++i) {
            const std::string client = client_stem + std::to_string(i % clients);
            const std::string topic = topic_of(i);
            Publish publish = form;
            publish.client_id = client;
            publish.topic = topic;
            sampler.count_publish(publish);
        }
        sampler.end_window_if_over(now += PrefixSampler::kWindowMs);
    }
    void window(std::uint64_t per_s, std::uint64_t clients, const std::string& topic = "a/b/c") {
        window(per_s, clients, [&](std::uint64_t) { return topic; });
    }
    [[nodiscard]] const PrefixLoad& first() const { return sampler.hot_prefixes().at(0); }

    MonoMs now = 1'000;
    PrefixSampler sampler{now};
    Publish form = [] {
        Publish publish;
        publish.epoch = 1;
        return publish;
    }();
    std::string client_stem = "d";
};

TEST_F(Sampling, ABusyPrefixNeedsBothTheRateAndTheClients) {
    window(2'100, 64);
    EXPECT_EQ(first().prefix, "a/b");
    EXPECT_NEAR(first().messages_per_s, 2'100, 10);
    EXPECT_EQ(first().percent_of_set, 100U);
    EXPECT_TRUE(first().is_busy());
    window(1'900, 1'000);
    EXPECT_FALSE(first().is_busy());
    window(9'000, 63);
    EXPECT_EQ(first().clients, 63U);
    EXPECT_FALSE(first().is_busy());
    window(0, 1);
    EXPECT_TRUE(sampler.hot_prefixes().empty());
}

TEST_F(Sampling, ASlowSetStillShowsItsClients) {
    window(250, 40);
    EXPECT_TRUE(first().dominates_its_set());
    EXPECT_EQ(first().clients, 40U);
    window(150, 40);
    EXPECT_TRUE(sampler.hot_prefixes().empty());
}

TEST_F(Sampling, ClientsWithOneHomeCountOnce) {
    client_stem = "a/b/";
    window(3'000, 100);
    EXPECT_EQ(first().clients, 1U);
}

TEST_F(Sampling, BusyPrefixesAreFoundAmongManyOthers) {
    window(40'000, 1'001, [](std::uint64_t i) {
        return i % 4 == 0 ? "z/z" : i % 4 == 1 ? "a/b/c" : "own/" + std::to_string(i);
    });
    ASSERT_EQ(sampler.hot_prefixes().size(), 2U);
    EXPECT_EQ(first().prefix, "a/b");
    EXPECT_NEAR(first().percent_of_set, 25, 3);
    window(40'000, 1'001, [](std::uint64_t i) { return "own/" + std::to_string(i); });
    EXPECT_TRUE(sampler.hot_prefixes().empty());
}

TEST_F(Sampling, MessagesOfQueuesAndStreamsLessenTheShare) {
    for (int i = 0; i < 36'000; ++i) {
        if (sampler.should_sample()) {
            sampler.tally_other_command();
        }
    }
    window(3'000, 100);
    EXPECT_NEAR(first().percent_of_set, 25, 1);
}

TEST_F(Sampling, WhatSpreadingWouldNotMoveIsLeftOut) {
    const Publish direct = form;
    for (void (*change)(Publish&) : std::initializer_list<void (*)(Publish&)>{
             [](Publish& p) { p.at_home = true; }, [](Publish& p) { p.qos = 2; },
             [](Publish& p) { p.epoch = 0; }, [](Publish& p) { p.cover = 1; },
             [](Publish& p) { p.outputs = "request"; }}) {
        form = direct;
        change(form);
        window(3'000, 100);
        EXPECT_TRUE(sampler.hot_prefixes().empty());
    }
    form = direct;
    for (const std::string& topic : {std::string(257, 'a'), std::string("$SYS/x")}) {
        window(3'000, 100, topic);
        EXPECT_TRUE(sampler.hot_prefixes().empty());
    }
}

}  // namespace causeway::node::prefix_sampler_test
