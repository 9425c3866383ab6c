// What a rule parks, and what today's rule makes of it after a redrive.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/keyed/key.h"
#include "core/message/body.h"
#include "gateway/routing/router/lane_router.h"

namespace causeway::router {
namespace parking_test {

using testing::ElementsAre;
using testing::IsEmpty;

struct RuleParking : testing::Test {
    void use(const std::string& objects) {
        const rules::SourceFile file{"rules.json", "[" + objects + "]"};
        const auto set = rules::RuleSet::compile({&file, 1});
        ASSERT_TRUE(set) << to_string(set.error()[0]);
        router.activate(*set);
    }
    static std::string rule(const std::string& sql, const std::string& actions,
                            const std::string& id = "r") {
        return R"({"id": ")" + id + R"(", "sql": ")" + sql + R"(", "actions": [)" + actions + "]}";
    }
    static std::string queue(const std::string& name, const std::string& body) {
        return R"({"queue": {"name": ")" + name + R"(", "missing": "error", "body": ")" + body +
               R"("}})";
    }

    // Each as "target payload". Effect: the last that is parked is kept for redrive().
    std::vector<std::string> read(const std::string& outputs) {
        std::vector<std::string> made;
        std::vector<std::string> bodies{body};
        ByteReader in(outputs);
        for (RouteOutput one; next_route_output(in, one);) {
            if (one.kind == RouteKind::kParked) {
                original = one.tags;
                body = one.body.empty() ? bodies.at(one.delay_s) : one.body;
                made.push_back("parked " + std::string(one.target));
                continue;
            }
            if (one.kind == RouteKind::kRepublish) {
                bodies.emplace_back(one.body);
            }
            made.push_back(
                std::string(one.target).append(" ").append(parse_body(one.body).payload));
        }
        return made;
    }
    std::vector<std::string> publish(std::string_view payload) {
        body.clear();
        append_body({}, payload, body);
        std::string outputs;
        router.route({.client_id = "c", .topic = "t", .body = body, .username = "u"}, 1'000,
                     outputs);
        return read(outputs);
    }
    std::vector<std::string> redrive() {
        std::string outputs;
        router.route_again(original, body, 9'000, outputs);
        return read(outputs);
    }

    // What the rules make of the recalls of this change of the one key. Effect: it is stored.
    std::vector<std::string> recall(const keyed::KeyChange& change) {
        row = change.encoded_state;
        std::string outputs;
        for (const keyed::DeferredRun& one : change.deferred_runs) {
            std::string bytes;
            encode(one, bytes);
            router.route_recall(bytes, one.at, outputs);
        }
        return read(outputs);
    }
    std::vector<std::string> observe(std::string_view payload, SetMs at) {
        std::string outputs;
        router.route({.topic = "t", .body = make_body({}, payload)}, at, outputs);
        ByteReader in(outputs);
        RouteOutput one;
        keyed::Observation observation;
        EXPECT_TRUE(next_route_output(in, one) && decode(one.body, observation));
        name = observation.name;
        return recall(keyed::apply_observation(row, observation, at, totals));
    }
    std::vector<std::string> pass_to(SetMs at) {
        return recall(keyed::fire_due_timers(row, name, "t", at, totals));
    }
    static std::string window(const std::string& total, const std::string& id = "r",
                              const std::string& window = "tumbling('10s')") {
        return rule("SELECT " + total +
                        " AS v, window_start AS a, window_end AS b FROM 't' GROUP BY " + window,
                    queue("q", "${v} ${a}-${b}"), id);
    }

    LaneRouter router{"n1", 1};
    std::string row;
    keyed::RuleStateName name;
    keyed::RuleStateTotals totals;
    std::string body;
    std::string original;
};

TEST_F(RuleParking, TheMessageKeepsItsCircumstances) {
    use(rule("SELECT payload.n * 2 AS n FROM 't'", queue("q", "${n}")));
    EXPECT_THAT(publish(R"({"n": "4"})"), ElementsAre("parked r"));
    EXPECT_THAT(redrive(), ElementsAre("parked r"));
    use(rule("SELECT int(payload.n) AS n, username AS u, timestamp AS t FROM 't'",
             queue("q", "${n} ${u} ${t}")));
    EXPECT_THAT(redrive(), ElementsAre("q 4 u 1000"));
}

TEST_F(RuleParking, OnlyTheMissingOutputsAreMadeAgain) {
    const std::string sql = "FOREACH payload AS e DO e.a * 1 AS a, e.b AS b FROM 't'";
    use(rule(sql, queue("qa", "${a}") + "," + queue("qb", "${b}")));
    EXPECT_THAT(publish(R"([{"a": 1, "b": 1}, {"a": 2}, {"a": "3", "b": 3}])"),
                ElementsAre("qa 1", "qb 1", "qa 2", "parked r"));
    use(rule("FOREACH payload.x * payload AS e DO e AS a FROM 't' WHERE payload * 2",
             queue("qa", "${a}")));
    EXPECT_THAT(redrive(), ElementsAre("parked r"));
    use(rule(sql, queue("qb", "b") + "," + queue("qa", "${a}")));
    EXPECT_THAT(redrive(), ElementsAre("qb b", "parked r"));
    use(rule("FOREACH payload AS e DO int(e.a) AS a FROM 't'",
             queue("qa", "${a}") + "," + queue("qb", "b")));
    EXPECT_THAT(redrive(), ElementsAre("qa 3", "qb b"));
}

TEST_F(RuleParking, AMendThatMovesTheElementsLosesNone) {
    use(rule("FOREACH payload AS e DO e * 1 AS n FROM 't'", queue("q", "${n}")));
    EXPECT_THAT(publish(R"([1, "2", 3])"), ElementsAre("q 1", "q 3", "parked r"));
    use(rule("FOREACH payload[2..3] AS e DO int(e) AS n FROM 't'", queue("q", "${n}")));
    EXPECT_THAT(redrive(), ElementsAre("q 2", "q 3"));
}

TEST_F(RuleParking, BridgesThatTakeAllRoomLeaveSomeToPark) {
    std::string objects;
    for (const std::string id : {"a", "b", "c", "d"}) {
        objects.append(R"({"type": "mqtt", "host": "h", "out": [{"filter": "t"}], "sink": ")");
        objects.append(id).append(R"(", "client_id": ")").append(id).append(R"("},)");
    }
    use(objects + rule("SELECT payload * 2 AS n FROM 't'", queue("q", "${n}")));
    for (const std::size_t bytes : {1'000'000, 1'048'576, 2'000'000}) {
        original.clear();
        const std::vector<std::string> made = publish(std::string(bytes, 'x'));
        EXPECT_EQ(made.size(), 5U) << bytes;
        EXPECT_FALSE(original.empty()) << bytes;
    }
}

TEST_F(RuleParking, ARuleBehindARepublishGetsThatMessage) {
    const std::string first = rule("SELECT payload FROM 't'",
                                   R"({"republish": {"topic": "u", "body": "\"7\""}})", "first");
    use(first + "," + rule("SELECT payload * 2 AS n FROM 'u'", queue("q", "${n}")));
    EXPECT_THAT(publish("1"), ElementsAre("u \"7\"", "parked r"));
    use(first + "," +
        rule("SELECT int(payload) AS n, topic FROM 'u'", queue("q", "${topic} ${n}")));
    EXPECT_THAT(redrive(), ElementsAre("q u 7"));
}

TEST_F(RuleParking, ErrorActionsKeepTheirMeaningUnlessTheyFail) {
    const std::string head =
        R"({"id": "r", "sql": "SELECT payload * 2 AS n FROM 't'", "actions": [)" +
        queue("q", "${n}") + R"(], "error_actions": [)";
    use(head + queue("e", "${rule}") + "]}");
    EXPECT_THAT(publish(R"("x")"), ElementsAre("e r"));
    use(head + queue("e", "${failures.none}") + "]}");
    EXPECT_THAT(publish(R"("x")"), ElementsAre("parked r"));
}

TEST_F(RuleParking, AnEditDividesEachOpenWindow) {
    use(window("sum(payload)", "r", "hopping('20s', '10s')"));
    observe("10", 101'000);
    use(window("sum(payload * 2)", "r", "hopping('20s', '10s')"));
    EXPECT_THAT(observe("1", 104'000), ElementsAre("q 10 90000-104000", "q 10 100000-104000"));
    EXPECT_THAT(observe("2", 111'000), ElementsAre("q 2 104000-110000"));
    EXPECT_THAT(pass_to(130'000), ElementsAre("q 6 104000-120000", "q 4 110000-130000"));
}

TEST_F(RuleParking, AnEditThatNeedsNothingNewKeepsTheWindow) {
    use(window("[sum(payload.a), count(payload.rare)]"));
    observe(R"({"a": 2})", 101'000);
    use(window("[avg(payload.a), count(payload.rare)]"));
    EXPECT_THAT(observe(R"({"a": 3, "rare": 1})", 102'000), IsEmpty());
    EXPECT_THAT(pass_to(110'000), ElementsAre("q [2.5,1] 100000-110000"));
}

TEST_F(RuleParking, TheFormerRuleEndsTheWindowOfASilentKey) {
    for (const std::string id : {"r", "renamed"}) {
        use(window("sum(payload)"));
        observe("10", 101'000);
        use(window("max(payload * 2)", id));
        use(window("min(payload * 3)", id));
        EXPECT_THAT(pass_to(110'000), ElementsAre("q 10 100000-110000")) << id;
        row.clear();
    }
}

TEST_F(RuleParking, TheWindowOfARemovedRuleIsParked) {
    use(window("sum(payload)"));
    observe("10", 101'000);
    use("");
    EXPECT_THAT(pass_to(110'000), ElementsAre("parked r"));
    EXPECT_THAT(body, testing::HasSubstr(R"("sum":10)"));
    use(window("sum(payload)"));
    EXPECT_THAT(redrive(), ElementsAre("q 10 100000-110000"));
}

}  // namespace parking_test
}  // namespace causeway::router
