// What the rule engine makes of a bridge's sink and of its action.
#include <gtest/gtest.h>

#include <array>
#include <string>

#include "rules/engine/check.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules {
namespace {

std::string bridge_with(const std::string& keys, const std::string& others = "") {
    return R"([{"sink": "up", "type": "mqtt", "host": "h", "client_id": "c", )" + keys + "}" +
           others + "]";
}

std::string refusal_of(const std::string& text) {
    const SourceFile file{"f.json", text};
    const auto set = RuleSet::compile({&file, 1});
    return set ? "none" : set.error().front().message;
}

std::string properties_of(const Evaluation& evaluation) {
    std::string text;
    for (const Output& output : evaluation.outputs) {
        for (const auto& [name, value] : output.properties) {
            text.append(name).append("=").append(value).append(" ");
        }
    }
    return text;
}

TEST(BridgeRules, AMessageGoesOutOnceByTheFirstMap) {
    Bench bench(bridge_with(R"("out": [
        {"filter": "it's/#", "local_prefix": "l/", "remote_prefix": "r/", "qos_max": 1},
        {"filter": "#", "local_prefix": "l/"}])"));
    EXPECT_EQ(bench.set().rules()[0].id, "up.out");
    MessageView message = message_on("l/it's/a", " {\xff");
    message.qos = 2;
    const std::array user{UserProperty{":qos", "0"}};
    message.properties.user = user;
    const Evaluation& made = bench.run(message, {.random = bench.random()});
    EXPECT_EQ(properties_of(made), ":topic=r/it's/a :qos=1 :retain=false ::qos=0 ");
    EXPECT_EQ(made.outputs.at(0).body, " {\xff");
    for (const char* topic : {"l/$aws/rules/x", "l", "l/"}) {
        EXPECT_EQ(bench.run(topic, "").failures.size(), 1U) << topic;
    }
    bench.expect_sums();
}

TEST(BridgeRules, NoActionSendsAMessageByABridgeThatItHasPassed) {
    Bench bench(bridge_with(R"("out": [{"filter": "a"}])", R"(, {"id": "r",
        "sql": "SELECT topic FROM '+'", "actions": [{"mqtt": {"sink": "up", "topic": "t"}}]})"));
    std::array user{UserProperty{"causeway-bridge", "other@h:1883"}};
    MessageView message = message_on("b", "");
    message.properties.user = user;
    EXPECT_EQ(properties_of(bench.run(message, {.random = bench.random()})),
              ":topic=t :qos=0 :retain=false causeway-bridge=other@h:1883 ");
    user[0].value = "c@h:1883";
    message.topic = "a";
    EXPECT_EQ(bench.run(message, {.random = bench.random()}).outputs.size(), 0U);
    EXPECT_EQ(bench.counters(0).actions[0].cut + bench.counters(1).actions[0].cut, 2U);
}

TEST(BridgeRules, ALargePayloadIsForwardedAndLeavesOtherRulesTheirBudget) {
    Bench bench(bridge_with(R"("out": [{"filter": "a"}])", R"(, {"id": "r",
        "sql": "SELECT topic FROM 'a'", "actions": [{"queue": {"name": "q"}}]})"));
    EXPECT_EQ(bench.run("a", std::string(1U << 20U, 'x')).outputs.size(), 2U);
    EXPECT_EQ(bench.run("a", std::string(2U << 20U, 'x')).failures.size(), 1U);
}

TEST(BridgeRules, ASinkThatOnlyReceivesIsInUse) {
    EXPECT_TRUE(check(*compile_or_fail(bridge_with(R"("in": [{"filter": "a"}])"))).hints.empty());
}

TEST(BridgeRules, RefusesWhatCannotWork) {
    const auto maps = [](std::size_t count, std::size_t bytes) {
        std::string text = R"("out": [)";
        for (std::size_t i = 0; i < count; ++i) {
            text += R"({"filter": ")" + std::string(bytes, '\'') + R"("},)";
        }
        return bridge_with(text + "]");
    };
    const std::string both = R"("out": [{"filter": "a/#"}], "in": [{"filter": "+/b"}])";
    for (const auto& [text, words] : std::vector<std::pair<std::string, std::string>>{
             {maps(64, 500), "none"},
             {maps(65, 1), "64 topic maps"},
             {maps(1, 501), "500 bytes"},
             {bridge_with(both), "none"},
             {bridge_with(both + R"(, "protocol": "3.1.1")"), "would come back"},
             {bridge_with(R"("out": [{"filter": "a/#/b"}])"), "must be a topic filter"},
             {bridge_with(R"("out": [{"filter": "$events/#"}])"), "the hub's own"},
             {bridge_with(R"("in": [{"filter": "$SYS/#"}])"), "the hub's own"},
             {bridge_with(R"("in": [{"filter": "$SYS/#", "local_prefix": "far/"}])"), "none"},
             {bridge_with(R"("in": [{"filter": "#", "remote_prefix": "$share/g/"}])"), "shared"},
             {bridge_with(R"("alpn": "mqtt")"), "part of TLS"},
             {bridge_with(R"("in_client_id": "c")"), "must differ"},
             {bridge_with(both,
                          R"(, {"sink": "b", "type": "mqtt", "host": "h", "client_id": "c"})"),
              "has this client id"},
             {bridge_with(both, R"(, {"id": "up.out", "sql": "SELECT topic FROM 'a'"})"), "twice"},
         }) {
        EXPECT_NE(refusal_of(text).find(words), std::string::npos) << refusal_of(text) << words;
    }
}

}  // namespace
}  // namespace causeway::rules
