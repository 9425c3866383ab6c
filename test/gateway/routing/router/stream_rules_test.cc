// From a publish to a record: the action, declarations, captures, and the headers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/sets/capturing_router.h"
#include "core/message/body.h"
#include "core/streaming/command.h"
#include "core/streaming/mqtt_record.h"
#include "core/streaming/settings.h"
#include "gateway/routing/router/lane_router.h"
#include "rules/engine/stream_settings.h"
#include "test/cluster/sets/core_world.h"

namespace causeway::stream_rules_test {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Lines = std::vector<std::string>;

auto compile(std::string text) {
    const rules::SourceFile file{"f.json", std::move(text)};
    return rules::RuleSet::compile({&file, 1});
}

std::string every_property() { return "\1\1\3\0\1t\10\0\1r\11\0\1\xff&\0\1n\0\1v"s; }

void with_record(const streaming::MqttRecord& message, streaming::RecordVisitor visit) {
    streaming::BatchBuilder batch;
    add_message(message, batch);
    ASSERT_EQ(batch.count(), 1U);
    EXPECT_TRUE(streaming::read_records(batch.finish(), visit));
}

std::string text_of(const streaming::MqttRecord& message) {
    std::string text;
    with_record(message, [&](const streaming::BatchRecord& record) {
        text.append(record.key.value_or("-")).append(":").append(record.value.value_or("-"));
        for (const streaming::Header& header : record.headers) {
            text.append(" ").append(header.name).append("=").append(header.value.value_or("-"));
        }
        return true;
    });
    return text;
}

// The target of each output, and what a record holds.
Lines routed(Router& router, std::string_view topic, const std::string& body = make_body("", "5")) {
    Publish publish;
    publish.topic = topic;
    publish.body = body;
    std::string outputs;
    router.route(publish, 1, outputs);
    Lines lines;
    ByteReader in(outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        lines.emplace_back(output.target);
        if (output.kind == RouteKind::kStream) {
            lines.back() += " " + text_of({output.key, "", "", output.body, 0});
        }
    }
    return lines;
}

TEST(MqttRecord, HasTheHeadersOfTheManualAndComesBack) {
    std::string properties = every_property();
    streaming::append_user_property("mqtt.topic", "forged", properties);
    const std::string body = make_body(properties, "p");
    const std::string marked = std::string(kMarkPrefix) + std::string(24, 'm') + body;
    EXPECT_EQ(text_of({"", "a/b", "c", marked, 7}),
              "a/b:p mqtt.topic=a/b mqtt.client_id=c mqtt.payload_format=1 mqtt.content_type=t "
              "mqtt.response_topic=r mqtt.correlation_data=\xff n=v mqtt.user.mqtt.topic=forged");
    with_record({"k", "a/b", "c", marked, 7}, [&](const streaming::BatchRecord& record) {
        const streaming::RecordMessage message = message_of(record);
        EXPECT_EQ(record.timestamp, 7);
        EXPECT_THAT((Lines{message.topic, message.client_id, message.body}),
                    ElementsAre("a/b", "c", body));
        return true;
    });
    EXPECT_EQ(text_of({"k", "", "", make_body("&\0\7n"s, ""), 0}), "k:");
}

TEST(MqttRecord, LeavesOutWhatMqttCannotCarry) {
    const std::string large(65'536, 'x');
    const std::vector<streaming::Header> headers{{"mqtt.topic", "a/#"},
                                                 {"mqtt.client_id", "\xff"},
                                                 {"mqtt.payload_format", "1"},
                                                 {"mqtt.response_topic", "+"},
                                                 {"mqtt.correlation_data", large},
                                                 {"large", large},
                                                 {"\xff", "name"},
                                                 {"null", std::nullopt},
                                                 {"mqtt.content_type", "t"},
                                                 {"mqtt.content_type", "again"}};
    const auto message = streaming::message_of({0, 0, std::nullopt, "\xff", headers});
    EXPECT_EQ(message.topic + message.client_id, "");
    EXPECT_EQ(message.body, make_body("\3\0\1t"s, "\xff"));
}

TEST(StreamAction, KeepsProperties) {
    router::LaneRouter lane("n1", 1);
    const auto set = compile(R"({"id": "r", "sql": "SELECT 1 AS n FROM 't'", "actions": [
        {"stream": {"name": "a", "key": "k${n}"}}, {"stream": {"name": "b", "body": "${$.payload}"}}],
        "error_actions": [{"queue": {"name": "failed"}}]})");
    lane.activate(set.value());
    const std::string rest = "mqtt.response_topic=r mqtt.correlation_data=\xff n=v";
    EXPECT_THAT(routed(lane, "t", make_body(every_property(), "p")),
                ElementsAre(R"(a k1:{"n":1} )" + rest, "b :p mqtt.content_type=t " + rest));
}

TEST(StreamAction, TheKeyOfAnEventIsItsClient) {
    router::LaneRouter lane("n1", 1);
    lane.activate(compile(R"({"id": "r", "sql": "SELECT 1 AS n FROM '$events/client/connected'",
                              "actions": [{"stream": {"name": "a"}}]})")
                      .value());
    Event event;
    event.kind = EventKind::kClientConnected;
    event.client_id = "c";
    std::string outputs;
    lane.route_event(event, 1, outputs);
    ByteReader in(outputs);
    RouteOutput output;
    ASSERT_TRUE(next_route_output(in, output));
    EXPECT_EQ(output.key, "c");
}

TEST(StreamAction, PropertiesCountAgainstTheBudget) {
    router::LaneRouter lane("n1", 1);
    lane.activate(compile(R"({"id": "r", "sql": "FOREACH payload.a FROM 't'",
                              "actions": [{"stream": {"name": "a", "body": "x"}}]})")
                      .value());
    const std::string payload = R"({"a": [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]})";
    std::string properties;
    for (int i = 0; i < 15; ++i) {
        streaming::append_user_property("n", std::string(65'535, 'x'), properties);
    }
    EXPECT_EQ(routed(lane, "t", make_body("", payload)).size(), 12U);
    EXPECT_LT(routed(lane, "t", make_body(properties, payload)).size(), 12U);
}

TEST(StreamDeclaration, ACanaryOnlyAdds) {
    const auto declare = [](std::string_view name, std::uint32_t partitions) {
        const std::uint32_t all = (1U << streaming::kDeclaredKeys.size()) - 1;
        const streaming::Declare declared{
            name, {.partitions = partitions}, partitions == 4 ? all : all - 1, name == "a"};
        std::string command;
        streaming::encode({}, declared, command);
        return command;
    };
    router::LaneRouter lane("n1", 1);
    EXPECT_FALSE(lane.has_streams());
    lane.activate(compile(R"({"stream": "a", "partitions": 1})").value());
    const std::uint64_t generation = lane.generation();
    lane.try_canary(compile(R"([{"stream": "a", "partitions": 9}, {"stream": "b"}])").value(), 1);
    EXPECT_NE(lane.generation(), generation);
    EXPECT_THAT(lane.declarations(), ElementsAre(declare("a", 1), declare("b", 4)));
}

TEST(StreamDeclaration, MistakesHaveTheirPlace) {
    std::string many = "[";
    for (int i = 0; i < 65; ++i) {
        many += R"({"partitions": 1024, "stream": "s)" + std::to_string(i) + "\"},\n";
    }
    for (const auto& [text, said] : std::vector<std::pair<std::string, std::string>>{
             {R"({"stream": ".."})", "1:12: the name of a stream"},
             {R"({"stream": "a", "partitions": 1025})", "1:31: 'partitions' must be 1 to 1024"},
             {R"({"stream": "a", "retention_ms": -1})", "write null for no limit"},
             {R"({"stream": "a", "retention_s": 1})", "1:17: unknown key 'retention_s'"},
             {R"({"stream": "a", "captures": ["#/a"]})", "filter"},
             {R"([{"stream": "a"}, {"stream": "a"}])", "defined twice"},
             {many + "]", "65:1: a hub has at most"}}) {
        const auto set = compile(text);
        ASSERT_FALSE(set) << text;
        EXPECT_THAT(to_string(set.error()[0]), HasSubstr(said));
    }
}

TEST(StreamSettings, ChangeOnlyWhatIsNamedAndOnlyIfAllIsRight) {
    streaming::Settings settings{.partitions = 7, .captures = {"a"}};
    EXPECT_EQ(rules::read_stream_settings(R"({"retention_ms": null, "captures": []})", settings),
              "");
    for (const char* wrong :
         {R"({"partitions": 9, "compact": 1})", R"({"stream": "a"})", "[]", "{"}) {
        EXPECT_NE(rules::read_stream_settings(wrong, settings), "") << wrong;
    }
    EXPECT_EQ(settings,
              (streaming::Settings{.partitions = 7,
                                   .retention_ms = std::nullopt,
                                   .retention_kind = streaming::RetentionKind::kWritten}));
}

TEST(StreamSettings, AWeekIsWrittenIfItIsNamedWithoutItsKind) {
    const auto gives_way_after = [](const char* first, const char* second) {
        streaming::Settings settings{.retention_kind = streaming::RetentionKind::kDefault};
        EXPECT_EQ(rules::read_stream_settings(first, settings), "");
        EXPECT_EQ(rules::read_stream_settings(second, settings), "");
        return gives_way(settings);
    };
    EXPECT_TRUE(
        gives_way_after("{}", R"({"retention_ms": 604800000, "retention_kind": "default"})"));
    EXPECT_FALSE(gives_way_after("{}", R"({"retention_ms": 604800000})"));
    EXPECT_FALSE(gives_way_after("{}", R"({"retention_ms": 5, "retention_kind": "default"})"));
    EXPECT_TRUE(gives_way_after(R"({"retention_ms": null})", R"({"retention_kind": "default"})"));
}

TEST(Captures, GiveEachStreamOneRecordBesideTheRules) {
    router::LaneRouter lane("n1", 1);
    node::CapturingRouter capturing(lane);
    const auto captures = std::make_shared<const std::vector<streaming::Capture>>(
        std::vector<streaming::Capture>{{"a/#", "two"}, {"a/+", "one"}, {"a/b", "two"}});
    EXPECT_TRUE(capturing.set_captures(captures));
    EXPECT_FALSE(capturing.set_captures(captures));
    EXPECT_TRUE(capturing.publish_router().reads_messages());
    lane.activate(compile(R"({"id": "r", "sql": "SELECT 1 AS n FROM '+/b'",
                              "actions": [{"queue": {"name": "q"}}]})")
                      .value());
    EXPECT_THAT(routed(capturing, "a/b"), ElementsAre("one", "two", "q"));
    EXPECT_THAT(routed(capturing, "a"), ElementsAre("two"));
    EXPECT_THAT(routed(capturing, "x/b"), ElementsAre("q"));
    EXPECT_FALSE(capturing.interested("x"));
    capturing.set_captures(nullptr);
    EXPECT_EQ(&capturing.publish_router(), &lane);
    EXPECT_THAT(routed(capturing, "a"), IsEmpty());
}

// The leader of the only set, with real rules.
class StreamLeader : public node::CoreTest {
protected:
    void SetUp() override {
        options_.founding_sets = {node::kSet};
        options_.founding_slots = SlotMap::even(node::kSet, 1);
        core.reset();
        lane = std::make_unique<node::Lane>(
            options_, 0, node::NodeView{.clock = *this, .router = router_, .ports = *this}, *this);
        core = std::make_unique<node::Core>(options_, *this, *this, *this);
        core->on_peer_up(NodeId(2), 2, 1);
        lead_the_set();
        ping(2, 0);
        run(3 * node::kSecondMs);
        attach();
        applied_.clear();
    }
    template <typename Command>
    void submit(const Command& command) {
        std::string frames;
        add(command, frames);
        send(frames);
    }
    void publish() {
        const std::string body = make_body("", "p");
        Publish command;
        command.topic = "t";
        command.body = body;
        command.qos = 1;
        submit(command);
    }
    void use_streams() {
        router_.activate(compile(R"([{"stream": "s", "partitions": 1},
            {"id": "r", "sql": "SELECT 1 AS n FROM 't'", "actions": [{"stream": {"name": "s"}}]}])")
                             .value());
    }
    std::uint64_t appended() { return state_->machine().statistics().streams.records.appended; }

    router::LaneRouter router_{"n1", 1};
};

TEST_F(StreamLeader, TheDeclarationComesBeforeTheFirstRecord) {
    use_streams();
    publish();
    run(node::kSecondMs);
    std::erase(applied_, CommandKind::kSetLimits);
    EXPECT_THAT(applied_, ElementsAre(CommandKind::kStreaming, CommandKind::kPublish));
    EXPECT_EQ(appended(), 1U);
}

TEST_F(StreamLeader, CapturesAsSoonAsAGatewayHearsOfTheStream) {
    use_streams();
    run(node::kSecondMs);
    submit(streaming::Command(streaming::Define{"seen", 0, {.captures = {"t"}}}));
    answer_ = [this] { publish(); };
    run(node::kSecondMs);
    EXPECT_EQ(appended(), 2U);
}

TEST_F(StreamLeader, ADeclaredCaptureHoldsBeforeItsStreamIsThere) {
    router_.activate(compile(R"({"stream": "s", "captures": ["t", "#"]})").value());
    for (const std::uint64_t count : {1U, 2U}) {
        publish();
        run(node::kSecondMs);
        EXPECT_EQ(appended(), count);
    }
}

TEST_F(StreamLeader, ALowDiskRefusesOnlyWhatTakesSpace) {
    lane->view().disk_low = true;
    submit(streaming::Command(streaming::Append{{1, 0}, "batch"}));
    submit(streaming::Command(streaming::Delete{"s"}));
    run(node::kSecondMs);
    std::erase(applied_, CommandKind::kSetLimits);
    EXPECT_THAT(applied_, ElementsAre(CommandKind::kRefused, CommandKind::kStreaming));
}

}  // namespace
}  // namespace causeway::stream_rules_test
