// A canary in the router, and the verdict on what that counts.
#include "gateway/admin/rulewatch/canary_verdict.h"

#include <set>

#include <gmock/gmock.h>

#include "core/keyed/key.h"
#include "core/message/body.h"

namespace causeway::rulewatch {
namespace {

using ::testing::HasSubstr;
using Verdict = CanaryVerdict::Kind;

router::LaneRouter::Set set_with(const std::string& sql, const std::string& queue) {
    const api::Json rule{{"id", "r"}, {"sql", sql}, {"actions", {{{"queue", {{"name", queue}}}}}}};
    const rules::SourceFile file{"r.json", rule.dump()};
    return rules::RuleSet::compile({&file, 1}).value();
}

RouteOutput only_output(const std::string& outputs) {
    ByteReader in(outputs);
    RouteOutput output;
    next_route_output(in, output);
    EXPECT_TRUE(in.at_end());
    return output;
}

class CanaryTrial : public ::testing::Test {
protected:
    std::string route(const std::string& client, const std::string& payload) {
        const std::string body = make_body({}, payload);
        Publish publish;
        publish.client_id = client;
        publish.topic = "t";
        publish.body = body;
        std::string outputs;
        router.route(publish, 1'000, outputs);
        return outputs;
    }
    // One client in ten sends what the active rule fails on.
    CanaryVerdict verdict_on(const std::string& sql, std::uint64_t now_ms, int messages = 400) {
        router.activate(set_with("SELECT 6 / payload AS x FROM 't'", "old"));
        router.try_canary(set_with(sql, "new"), 5'000);
        for (int i = 0; i < messages; ++i) {
            route("c" + std::to_string(i), std::to_string(i % 10));
        }
        const std::vector<api::NodeSays> said{
            {"n1", own_canary_counts(2, "", router.canary_counts())},
            {"n2", std::nullopt},
            {"n3", "{}"}};
        const api::Json counts = whole_canary_counts(2, said);
        EXPECT_EQ(counts["missing_nodes"], api::Json({"n2", "n3"}));
        return judge_canary(api::Canary{}, counts, now_ms);
    }

    router::LaneRouter router{"n1", 1};
};

TEST_F(CanaryTrial, ItsShareOfClientsStaysTheSame) {
    router.activate(set_with("SELECT qos FROM 't'", "old"));
    router.try_canary(set_with("SELECT qos FROM 't'", "new"), 500);
    std::array<std::set<int>, 2> tried;
    for (std::set<int>& round : tried) {
        for (int i = 0; i < 2'000; ++i) {
            if (only_output(route("c" + std::to_string(i), "")).target == "new") {
                round.insert(i);
            }
        }
    }
    EXPECT_EQ(tried[0], tried[1]);
    EXPECT_NEAR(static_cast<double>(tried[0].size()), 100, 30);
    EXPECT_EQ(router.statistics().at(0).counters.matched + router.canary_counts().messages, 4'000U);
    router.try_canary(nullptr, 0);
    EXPECT_EQ(only_output(route("c" + std::to_string(*tried[0].begin()), "")).target, "old");
}

TEST_F(CanaryTrial, FailuresThatTheActiveVersionHasTooAreNoFault) {
    const std::string same = "SELECT 7 / payload AS x FROM 't'";
    EXPECT_EQ(verdict_on(same, 299'999).kind, Verdict::kGoOn);
    EXPECT_EQ(verdict_on(same, 300'000).kind, Verdict::kPromote);
    EXPECT_THAT(verdict_on(same, 300'000, 50).reason, HasSubstr("of 100 messages"));
}

TEST_F(CanaryTrial, IsWithdrawnIfItFailsMoreOrNeverFires) {
    const CanaryVerdict failing = verdict_on("SELECT 6 / (payload % 5) AS x FROM 't'", 0);
    EXPECT_EQ(failing.kind, Verdict::kWithdraw);
    EXPECT_THAT(failing.reason, HasSubstr("the rule r failed"));
    EXPECT_THAT(verdict_on("SELECT qos FROM 'typo'", 0).reason, HasSubstr("never fired"));
    const std::vector<api::NodeSays> refusing{{"n1", own_canary_counts(2, "no such function", {})}};
    EXPECT_EQ(judge_canary({}, whole_canary_counts(2, refusing), 0).reason,
              "n1 refuses it: no such function");
}

TEST_F(CanaryTrial, AMessageIsSeenThroughByTheRulesThatObservedIt) {
    router.activate(
        set_with("SELECT qos FROM 't' WHERE changed(payload) OR absent_for('1s')", "old"));
    keyed::Observation observation;
    ASSERT_TRUE(decode(only_output(route("c", "1")).body, observation));
    keyed::RuleStateTotals totals;
    const keyed::KeyChange first = keyed::apply_observation({}, observation, 0, totals);
    const keyed::KeyChange timer =
        keyed::fire_due_timers(first.encoded_state, observation.name, "t", 5'000, totals);
    router.activate(set_with("SELECT qos FROM 't' WHERE changed(qos)", "new"));
    const auto recalled = [&](const keyed::KeyChange& change) {
        std::string bytes;
        std::string outputs;
        encode(change.deferred_runs.at(0), bytes);
        router.route_recall(bytes, 5'000, outputs);
        return std::string(only_output(outputs).target);
    };
    EXPECT_EQ(recalled(first), "old");
    EXPECT_EQ(recalled(timer), "");
    EXPECT_EQ(router.untaken_recalls(), 1U);
}

}  // namespace
}  // namespace causeway::rulewatch
