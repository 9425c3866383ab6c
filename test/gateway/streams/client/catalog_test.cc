// A catalog that no leader tells of changes, beside one that makes them.
#include "gateway/streams/client/catalog.h"

#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

#include "test/gateway/streams/jobs/one_set.h"

namespace causeway::partitions {
namespace {

class Leases : public testing::Test {
protected:
    Leases() { create(1); }

    void await(const auto& answer) {
        for (int step = 0; !answer && step < 10'000; ++step) {
            set.pass(1);
        }
    }
    void create(std::uint32_t count) {
        bool answered = false;
        set.client.catalog.create("s", {.partitions = count},
                                  [&](Fault fault, const auto&) { answered = fault == Fault{}; });
        await(answered);
        ASSERT_TRUE(answered);
    }
    void add_partition() {
        bool answered = false;
        set.client.catalog.change(
            "s", [](streaming::Settings& settings) { return ++settings.partitions != 0; },
            [&](Fault fault, const auto&) { answered = fault == Fault{}; });
        await(answered);
        ASSERT_TRUE(answered);
    }
    void erase() {
        bool answered = false;
        set.client.catalog.erase("s", [&](Fault fault) { answered = fault == Fault{}; });
        await(answered);
        ASSERT_TRUE(answered);
    }
    // As the other catalog sees them; 0: it finds no stream.
    std::uint32_t partitions() {
        std::optional<std::uint32_t> count;
        other.find_leased("s", [&](Fault, const StreamPtr& stream) {
            count = stream ? stream->settings.partitions : 0;
        });
        await(count);
        return count.value_or(UINT32_MAX);
    }

    upkeep::OneSet set;
    Catalog other{set.client.calls};
};

TEST_F(Leases, AChangeIsSeenOnceItIsAnswered) {
    ASSERT_EQ(partitions(), 1U);
    add_partition();
    EXPECT_EQ(partitions(), 2U);
}

TEST_F(Leases, ADeletionIsSeenOnceItIsAnswered) {
    ASSERT_EQ(partitions(), 1U);
    erase();
    EXPECT_EQ(partitions(), 0U);
}

TEST_F(Leases, ALateAnswerBringsNoLease) {
    set.read_ms = 1'000;
    other.find_leased("s", [](Fault, const auto&) {});
    set.read_ms = 1;
    add_partition();
    set.pass(950);
    ASSERT_NE(other.cached("s"), nullptr);
    EXPECT_EQ(partitions(), 2U);
}

TEST_F(Leases, ABusyStreamIsSeldomLookedUp) {
    set.reads = 0;
    for (int append = 0; append < 1'000; ++append) {
        ASSERT_EQ(partitions(), 1U);
        set.pass(1);
    }
    EXPECT_LE(set.reads, 21U);
}

TEST_F(Leases, TheCacheServesWhileTheHomeDoesNotAnswer) {
    ASSERT_EQ(partitions(), 1U);
    set.pass(60'000);
    set.answers_reads = false;
    EXPECT_EQ(partitions(), 1U);
    set.has_leader = false;
    set.reads = 0;
    EXPECT_EQ(partitions(), 1U);
    EXPECT_EQ(set.reads, 0U);
}

}  // namespace
}  // namespace causeway::partitions
