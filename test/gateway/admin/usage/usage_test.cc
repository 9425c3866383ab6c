// Quotas as JSON, the allowances that follow from them, and the sums over the sets.
#include <gtest/gtest.h>

#include "gateway/admin/alarms/conditions.h"
#include "gateway/admin/usage/summary.h"

namespace causeway::usage {
namespace {

using Words = std::vector<std::string>;

std::string fault_of(const std::string& members) {
    const auto quota = auth::parse_quota(R"({"owner":"red",)" + members + "}");
    return quota ? "" : quota.error().message;
}

TEST(QuotaJson, IsReadAsItWasWritten) {
    const std::string text =
        R"({"connections":5,"owner":"red","per_device":{"inbox_bytes":9,"retained_messages":2},)"
        R"("publish_bytes_rate":7,"publish_rate":6,"retained_messages":3,"streams":0})";
    const auto quota = auth::parse_quota(text);
    ASSERT_TRUE(quota);
    EXPECT_EQ(*quota, (auth::Quota{"red",
                                   5,
                                   6,
                                   7,
                                   {{Budget::kRetainedMessages, 3, 2},
                                    {Budget::kInboxBytes, kNoLimit, 9},
                                    {Budget::kStreams, 0, kNoLimit}}}));
    EXPECT_EQ(auth::to_json(*quota), text);
}

TEST(QuotaJson, FaultsNameTheirKey) {
    EXPECT_TRUE(fault_of(R"("session":1)").starts_with("session: is not known"));
    EXPECT_TRUE(fault_of(R"("sessions":-1)").starts_with("sessions: must be"));
    EXPECT_TRUE(fault_of(R"("sessions":18446744073709551615)").starts_with("sessions: must be"));
    EXPECT_TRUE(fault_of(R"("connections":0)").starts_with("connections: must be"));
    EXPECT_TRUE(fault_of(R"("publish_rate":4294967296)").starts_with("publish_rate: must be"));
    EXPECT_TRUE(fault_of(R"("per_device":1)").starts_with("per_device: must be"));
    EXPECT_TRUE(fault_of(R"("per_device":{"streams":1})").starts_with("per_device.streams: is"));
}

TEST(QuotaJson, AnyOwnerCanNameADocument) {
    EXPECT_EQ(auth::quota_document_name("@token:0a"), "@token:0a");
    EXPECT_EQ(auth::quota_document_name("@oidc:Ann Lee").size(), 33U);
    EXPECT_EQ(auth::quota_document_name(std::string(65, 'x')).size(), 33U);
}

// Three sets, each of which may hold 10,000 of everything.
class ThreeSets : public testing::Test {
protected:
    ThreeSets() {
        for (std::uint32_t set = 1; set <= 3; ++set) {
            views.answered.emplace_back(set);
            views.parts.push_back({std::vector(kBudgets, Gauge{0, 10'000}), {}});
        }
    }

    OwnerUsage& in_set(std::size_t set, const std::string& owner) {
        auto& owners = views.parts.at(set - 1).owners;
        const auto at = std::ranges::lower_bound(owners, owner, {}, &OwnerUsage::owner);
        return at != owners.end() && at->owner == owner ? *at : *owners.insert(at, {owner, {}, {}});
    }
    void hold(std::size_t set, std::uint64_t held, const std::string& owner = "red") {
        auto& holdings = in_set(set, owner).holdings;
        auto& total = views.parts.at(set - 1).gauges.at(static_cast<std::size_t>(budget)).total;
        total += held - (holdings.empty() ? 0 : holdings.front().held);
        holdings = {{budget, held, "d" + std::to_string(set), held / 2}};
    }
    void allow(std::uint64_t max, std::uint64_t member_max = kNoLimit) {
        quotas["red"] =
            std::make_shared<auth::Quota>(auth::Quota{"red", 0, 0, 0, {{budget, max, member_max}}});
    }
    void lose_last_set() {
        views.missing.push_back(views.answered.back());
        views.answered.pop_back();
        views.parts.pop_back();
    }
    // Performs the orders, and returns each as "SET:MAX".
    Words keep(const Owners& changed = {}) {
        Words told;
        for (const Order& order : orders_for(quotas, changed, views)) {
            const auto& all = order.command.allowances;
            in_set(order.set.value(), order.command.owner).allowances = all;
            told.push_back(std::to_string(order.set.value()) + ":" +
                           (all.empty() ? "none" : std::to_string(all.front().max)));
        }
        return told;
    }
    [[nodiscard]] Words alarms_found() const {
        alarms::Facts facts;
        facts.vitals.disk_free_bytes = 1ULL << 40U;
        facts.usage = state_of(views, summary_of(views, quotas));
        facts.streams_full_percent = streams_full_percent;
        std::vector<alarms::Finding> findings = alarms::findings_of(facts, {});
        alarms::name_owners(facts.usage, findings);
        Words lines;
        for (const alarms::Finding& one : findings) {
            if (one.severity != alarms::Severity::kNone) {
                lines.push_back(one.id() +
                                (one.severity == alarms::Severity::kCritical ? "! " : " ") +
                                one.cause);
            }
        }
        return lines;
    }

    Budget budget = Budget::kRetainedMessages;
    Views views;
    Quotas quotas;
    std::map<std::uint64_t, std::uint64_t> streams_full_percent;
};

TEST_F(ThreeSets, ASetGetsWhatTheOthersLeave) {
    hold(1, 100);
    hold(2, 20);
    hold(2, 500, "blue");
    allow(640);
    EXPECT_EQ(keep(), (Words{"1:620", "2:540", "3:520"}));
    EXPECT_EQ(keep(), Words{});
    hold(1, 700);
    EXPECT_EQ(keep(), (Words{"2:0", "3:0"}));
    quotas.clear();
    EXPECT_EQ(keep(), (Words{"1:none", "2:none", "3:none"}));
    EXPECT_EQ(keep(), Words{});
}

TEST_F(ThreeSets, SmallChangesAreSentOnlyNearTheQuota) {
    allow(640);
    keep();
    hold(1, 10);
    EXPECT_EQ(keep(), Words{});
    hold(1, 11);
    EXPECT_EQ(keep(), (Words{"2:629", "3:629"}));
    hold(1, 629);
    keep();
    hold(1, 630);
    EXPECT_EQ(keep(), (Words{"2:10", "3:10"}));
}

TEST_F(ThreeSets, NobodyStaysRefusedBelowTheQuota) {
    allow(640);
    hold(1, 10);
    keep();
    hold(1, 0);
    EXPECT_EQ(keep(), Words{});
    hold(2, 630);
    EXPECT_EQ(keep(), (Words{"1:10", "2:640", "3:10"}));
}

TEST_F(ThreeSets, AChangedQuotaIsPassedOnExactly) {
    allow(640);
    keep();
    allow(641);
    EXPECT_EQ(keep({"red"}).size(), 3U);
    allow(641, 5);
    EXPECT_EQ(keep().size(), 3U);
    EXPECT_EQ(in_set(3, "red").allowances, (std::vector<Allowance>{{budget, 641, 5}}));
    allow(kNoLimit, 5);
    hold(1, 100);
    keep();
    EXPECT_EQ(in_set(3, "red").allowances, (std::vector<Allowance>{{budget, kNoLimit, 5}}));
}

TEST_F(ThreeSets, EverySetCountsAllOfAHubWideBudget) {
    budget = Budget::kStreams;
    for (const std::size_t set : {1U, 2U, 3U}) {
        hold(set, 7);
    }
    allow(10);
    EXPECT_EQ(keep(), (Words{"1:10", "2:10", "3:10"}));
    const Summary summary = summary_of(views, quotas);
    EXPECT_EQ(summary.owners.at(0).budgets.at(budget).held, 7U);
    EXPECT_EQ(summary.budgets.at(static_cast<std::size_t>(budget)).gauge, (Gauge{7, 10'000}));
}

TEST_F(ThreeSets, AMissingSetFreesNothingButQuotasStillChange) {
    hold(3, 600);
    allow(640);
    keep();
    lose_last_set();
    EXPECT_EQ(keep(), Words{});
    allow(2'000);
    EXPECT_EQ(keep({"red"}), (Words{"1:2000", "2:2000"}));
    quotas.clear();
    EXPECT_EQ(keep(), (Words{"1:none", "2:none"}));
}

TEST_F(ThreeSets, WhatADividedSetCountsTwiceLowersNothing) {
    hold(1, 400);
    allow(640);
    keep();
    hold(2, 200);
    views.parts[0].counts_orphaned_rows = views.parts[1].counts_orphaned_rows = true;
    EXPECT_EQ(keep(), Words{});
}

TEST_F(ThreeSets, AlarmsNameTheOffender) {
    hold(1, 100, "blue");
    hold(2, 1'000, "blue");
    hold(2, 6'999);
    EXPECT_EQ(alarms_found(), Words{});
    hold(2, 7'000);
    EXPECT_EQ(alarms_found(),
              Words{"budget_full/retained_messages Set 2 is at 80 % of its retained_messages. The "
                    "owner red holds 87 % of that, its device d2 43 %."});
    hold(2, 100);
    allow(100);
    EXPECT_EQ(alarms_found(),
              Words{"quota_full/retained_messages:red! The owner red is at 100 % of its quota of "
                    "retained_messages. Its device d2 holds 50 % of that."});
    allow(1'000, 60);
    EXPECT_EQ(alarms_found(), Words{"quota_full/retained_messages:red The device d2 of red is at "
                                    "83 % of its quota of retained_messages."});
}

TEST_F(ThreeSets, SmallSharesAndThoseWithoutALimitAreRankedToo) {
    hold(3, 1, "blue");
    budget = Budget::kQueueBytes;
    hold(2, 2);
    views.parts[1].gauges.at(static_cast<std::size_t>(budget)).limit = kNoLimit;
    const Summary summary = summary_of(views, quotas);
    EXPECT_EQ(summary.budgets.front().fullest, GroupId(3));
    EXPECT_EQ(summary.owners.front().owner, "red");
}

TEST_F(ThreeSets, FullStreamsHaveOneAlarm) {
    budget = Budget::kStreamBytes;
    hold(2, 9'000, "@token:0a");
    streams_full_percent[2] = 90;
    EXPECT_EQ(alarms_found(),
              Words{"streams_full/2 The streams in set 2 are at 90 % of their limit. "
                    "The owner @token:0a holds 100 % of that, its stream d2 50 %."});
}

TEST_F(ThreeSets, MetricsHaveTheLargestOwnersAndThoseNearTheirQuotas) {
    for (std::uint64_t i = 0; i < 100; ++i) {
        hold(1, 10 + i, "p" + std::to_string(i));
    }
    hold(2, 500, "");
    hold(1, 1);
    allow(2);
    const Summary summary = summary_of(views, quotas);
    EXPECT_EQ(summary.owners.front().owner, "");
    const std::string text = metrics_of(views, summary);
    const auto has = [&text](const std::string& owner) {
        return text.find(R"(_used{budget="retained_messages",owner=")" + owner + '"') !=
               std::string::npos;
    };
    EXPECT_TRUE(has("(none)") && has("p99") && has("p81") && has("red")) << text;
    EXPECT_FALSE(has("p80"));
}

}  // namespace
}  // namespace causeway::usage
