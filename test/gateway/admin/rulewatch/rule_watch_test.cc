// Which failures of rules are kept and logged, and when a sink counts as failing.
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "gateway/admin/rulewatch/failures.h"
#include "rules/engine/evaluator.h"
#include "rules/runner/sink_health.h"

namespace causeway::rulewatch {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class FailingRules : public ::testing::Test {
protected:
    void use(const std::string& text) {
        const rules::SourceFile file{"a.json", text};
        set = rules::RuleSet::compile({&file, 1}).value();
        counters = set->make_counters();
        sampler.reset(set);
    }
    void publish(std::string_view topic, MonoMs now, rules::EvalLimits limits = {}) {
        rules::MessageView message;
        message.topic = topic;
        message.clientid = client;
        message.payload = R"({"n": 0})";
        Random random(1);
        rules::Evaluation evaluation;
        rules::Evaluator(limits).evaluate(*set, message, {now, random}, counters, evaluation);
        for (const auto& one : sampler.pick(evaluation.failures, counters, message, now)) {
            if (const std::string line = failures.note(one, now, now); !line.empty()) {
                lines.push_back(line);
            }
        }
    }

    std::string client = "dev\n7";
    std::shared_ptr<const rules::RuleSet> set;
    std::vector<rules::RuleCounters> counters;
    router::FailureSampler sampler;
    Failures failures;
    std::vector<std::string> lines;
};

TEST_F(FailingRules, ALoudRuleSpeaksOnceAMinuteAndDrownsNoOther) {
    use(R"([{"id": "loud", "sql": "SELECT 1 / payload.n AS r FROM 'a'"},
            {"id": "rare", "sql": "SELECT 1 / payload.n AS r FROM 'b'"}])");
    publish("b", 0);
    for (MonoMs now = 0; now <= 60'000; now += 250) {
        publish("a", now);
    }
    EXPECT_THAT(lines, ElementsAre(HasSubstr("rule rare"), HasSubstr("\"dev 7\""),
                                   HasSubstr("; 239 failures before")));
    EXPECT_EQ(failures.newest("", 100).size(), Failures::kOfRuleMax + 1);
    EXPECT_EQ(failures.newest("loud", 1)[0]["skipped"], 3);
}

TEST_F(FailingRules, ManyRulesTogetherAreBounded) {
    Json all;
    for (int i = 0; i < 150; ++i) {
        all.push_back({{"id", std::to_string(i)}, {"sql", "SELECT 1 / payload.n AS r FROM 'a'"}});
    }
    use(all.dump());
    publish("a", 0);
    EXPECT_EQ(failures.newest("", 1'000).size(), router::FailureSampler::kPerSecondMax);
    publish("a", 1'000);
    publish("a", 2'000);
    EXPECT_EQ(failures.newest("", 1'000).size(), Failures::kKeptMax);
    EXPECT_EQ(lines.size(), Failures::kLinesMax);
}

TEST_F(FailingRules, ASuspensionIsAlwaysLogged) {
    use(R"({"id": "dear", "sql": "SELECT payload.n + payload.n + payload.n AS r FROM 'a'"})");
    for (int i = 0; i < 110; ++i) {
        client = std::to_string(i);
        publish("a", 0, {.steps_per_rule = 1});
    }
    EXPECT_THAT(lines, ElementsAre(HasSubstr("rule dear"), HasSubstr("is suspended")));
}

TEST_F(FailingRules, PlacesCountCharactersAndEscapes) {
    use(R"([{"id": "a", "sql": "SELECT\n'\u00e9''温' AS k, 1 / payload.n AS r FROM 'a'"},
            {"id": "b", "sql": "SELECT payload.x AS x FROM 'b'", "actions": [{"queue": {"name": "q"}},
             {"republish": {"topic": "c/${x}", "missing": "error"}}]}])");
    publish("a", 0);
    publish("b", 0);
    const Json kept = failures.newest("", 2);
    ASSERT_EQ(kept.size(), 2U);
    EXPECT_EQ(kept[1]["column"], 50);
    EXPECT_EQ(kept[1]["sql"]["column"], 16);
    EXPECT_EQ(kept[1]["sql"]["masked"], "'****' AS k, 1 / payload.n AS r FROM '*'");
    EXPECT_EQ(kept[0]["line"], 3);
    EXPECT_EQ(kept[0]["action"], "republish");
}

TEST(SinkHealth, AnOldFailureCountsOnlyWhileItHoldsSomethingBack) {
    std::vector<rules::SinkStatus> sets(2);
    sets[0].configured = sets[0].leading = true;
    sets[0].breaker = rules::BreakerState::kOpen;
    sets[0].recent = {1, "HTTP 500", "HTTP 500", 1'000, 0, 1'000};
    EXPECT_TRUE(rules::health_of(sets, 2'000).failing);
    EXPECT_FALSE(rules::health_of(sets, 70'000).failing);
    sets[1].recent.last_delivery_at = 1'500;
    EXPECT_FALSE(rules::health_of(sets, 2'000).failing);
    sets[0].waiting = 1;
    EXPECT_EQ(rules::health_of(sets, 70'000).failing_for_ms, 69'000U);
    EXPECT_EQ(rules::health_of(sets, 70'000).breaker, rules::BreakerState::kOpen);
    sets[0].leading = false;
    EXPECT_EQ(rules::health_of(sets, 70'000).breaker, rules::BreakerState::kClosed);
}

}  // namespace
}  // namespace causeway::rulewatch
