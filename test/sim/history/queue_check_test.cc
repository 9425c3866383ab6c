// Each case is two histories. With the left side of every {left|right} it must pass, and with the
// right side it must break the rule. Operations follow each other, are done, and concern message 1
// at place 1 of queue q, unless they say otherwise. One that begins with + shares a request.
#include "test/sim/history/queue_check.h"

#include <map>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/sim/history/json_lines.h"

namespace causeway::sim {
namespace {

std::string side_of(std::string text, bool left) {
    for (std::size_t open = 0; (open = text.find('{')) != std::string::npos;) {
        const std::size_t bar = text.find('|', open);
        const std::size_t close = text.find('}', bar);
        text.replace(
            open, close + 1 - open,
            left ? text.substr(open + 1, bar - open - 1) : text.substr(bar + 1, close - bar - 1));
    }
    return text;
}

std::string json_line(const std::map<std::string, std::string>& fields) {
    std::ostringstream out;
    out << R"({"e":"queue")";
    for (const auto& [name, value] : fields) {
        const bool bare = value == "true" || (value[0] >= '0' && value[0] <= '9');
        const char* quote = bare ? "" : "\"";
        out << ",\"" << name << "\":" << (name == "tags" ? "[" : "") << quote << value << quote
            << (name == "tags" ? "]" : "");
    }
    return out.str() + "}\n";
}

// Receives count their leases up, and a receipt is that of the last one.
std::vector<std::string> verdict_on(const std::string& text, std::string json = "") {
    int request = 0;
    int lease = 0;
    std::istringstream lines(text);
    for (std::string line, word; std::getline(lines, line, ';');) {
        std::istringstream words(line);
        if (!(words >> word)) {
            continue;
        }
        request += word[0] == '+' ? 0 : 1;
        word.erase(0, word[0] == '+' ? 1 : 0);
        lease += word == "receive" ? 1 : 0;
        std::map<std::string, std::string> fields{{"op", word}, {"outcome", "done"}, {"queue", "q"},
                                                  {"id", "1"},  {"set", "1"},        {"n", "1"}};
        fields["request"] = fields["call"] = fields["return"] = fields["revision"] =
            std::to_string(request);
        fields["lease"] = std::to_string(lease);
        if (word == "receive") {
            fields.insert({{"seconds", "1"}, {"count", std::to_string(lease)}});
            fields["at_ms"] = std::to_string(lease * 1000);
        }
        while (words >> word) {
            const std::size_t equals = word.find('=');
            fields[equals == std::string::npos ? "outcome" : word.substr(0, equals)] =
                word.substr(equals + 1);
        }
        json += json_line(fields);
    }
    History history = read_json_lines(json).value();
    follow_moves(history.queue_operations, history.queue_moves);
    return check_queues(history.queue_operations);
}

void expect_rule(const std::string& rule, const std::string& text) {
    SCOPED_TRACE(text);
    EXPECT_THAT(verdict_on(side_of(text, true)), testing::IsEmpty());
    EXPECT_THAT(verdict_on(side_of(text, false)), testing::Contains(testing::StartsWith(rule)));
}

TEST(QueueHistory, NothingIsLostOrMadeUp) {
    expect_rule("lost", "send {unknown|done}");
    expect_rule("lost", "send unknown; receive; ack {unknown|refused}");
    expect_rule("lost", "send; receive; ack unknown; {|receive}");
    expect_rule("lost", "purge {unknown|done}; send");
    expect_rule("lost", "send; purge set={1|2}");
    expect_rule("lost", "send tags=a; drop tags={a|b}");
    expect_rule("lost", "define seconds={5|0}; send");
    expect_rule("phantom", "send {unknown|refused}; receive; ack");
    expect_rule("phantom", "send key=a; receive key={a|b}; ack");
    expect_rule("selection", "send tags=a; receive tags={a|b}; ack");
    expect_rule("returned", "send; purge {unknown|done}; receive; ack");
    expect_rule("returned", "send; delete set={2|1}; receive; ack");
}

TEST(QueueHistory, AMessageMovesWithItsQueue) {
    const std::string move = R"({"e":"queue_move","queue":"q","parent":1,"child":2,"lease":2})"
                             "\n";
    const auto twice = testing::Contains(testing::StartsWith("twice"));
    EXPECT_THAT(verdict_on("send; receive; receive set=2; ack set=2", move), testing::IsEmpty());
    EXPECT_THAT(verdict_on("send; receive; receive set=2; ack set=2"), twice);
    EXPECT_THAT(verdict_on("send; receive; receive; ack", move), twice);
    const std::string polled =
        "define count=1 target=d; send; receive; reject;"
        "receive queue=d source=q count=1 attempts=1 call=2";
    EXPECT_THAT(verdict_on(polled + "; ack queue=d", move), testing::IsEmpty());
    EXPECT_THAT(verdict_on(polled, move), testing::Contains(testing::StartsWith("lost")));
    const std::string dropped = "define count=1 target=d; send; receive; drop queue=d set=";
    EXPECT_THAT(verdict_on(dropped + "1", move), testing::IsEmpty());
    EXPECT_THAT(verdict_on(dropped + "3", move), testing::Contains(testing::StartsWith("lost")));
    const std::string dead_move = R"({"e":"queue_move","queue":"d","parent":1,"child":3})"
                                  "\n";
    EXPECT_THAT(verdict_on(dropped + "3", dead_move), testing::IsEmpty());
    EXPECT_FALSE(read_json_lines(R"({"e":"queue_move","queue":"q"})").has_value());
}

TEST(QueueHistory, ARepeatedSendIsOneMessage) {
    expect_rule("twice", "send; send {duplicate=true|}; receive; ack");
    expect_rule("twice", "send unknown n=0; send; receive n={1|2}; receive; ack");
    expect_rule("twice", "send uid=7; receive uid={7|8}; ack");
    expect_rule("lost", "send {unknown|refused}; send duplicate=true; receive; ack");
}

TEST(QueueHistory, LeasesAndDelaysHold) {
    expect_rule("early", "send seconds={1|2}; receive; ack");
    expect_rule("early", "send; receive; receive at_ms={2000|1999}; ack");
    expect_rule("early", "send; receive; release {unknown|refused}; receive at_ms=1001; ack");
    expect_rule("early", "send; receive; extend seconds=5 {unknown|done}; receive; ack");
    expect_rule("early", "send; receive; retry seconds={1|2}; receive; ack");
}

TEST(QueueHistory, OnlyTheRightReceiptCounts) {
    expect_rule("receipt", "send; receive; receive; ack_late lease={2|1}");
    expect_rule("receipt", "send; receive; ack; ack {denied|done}");
    expect_rule("receipt", "send; receive; ack queue=other {denied|done}; ack");
    expect_rule("receipt", "send; receive; release; {ack_late|ack}");
    const std::string two = "send; send id=2 n=2; receive;";
    expect_rule("receipt", two + "receive id=2 n=2; ack n=2; {ack_late|ack} lease=1");
    expect_rule("receipt",
                two + "ack denied; receive id=2 n=2 at_ms={2000|1999}; ack n=2; receive; ack");
}

TEST(QueueHistory, AKeyKeepsItsOrder) {
    const std::string two = "define ordered=true; send key=k; send key=k id=2 n=2; receive key=k ";
    const std::string second = "receive key=k id=2 n=2 at_ms=1000; ack n=2;";
    expect_rule("order", two + "; {ack|};" + second + "{|ack lease=1}");
    expect_rule("order", two + "{runs=true|}; +" + second + "ack lease=1");
    expect_rule("order", two + "runs=true; +receive key=k id=2 n=2 at_ms=1000; release lease=1;" +
                             "receive key=k at_ms=1000 {runs=true|}; ack; ack n=2 lease=2");
    expect_rule("order", two + "; {ack|retry};" + second + "{|receive key=k; ack}");
    expect_rule("order", "define ordered=true; send key=k n=2; +send key=k id=2 n={3|1}; purge");
}

TEST(QueueHistory, DeadLettersGoAndComeBack) {
    const std::string once = "define count=1 target=d; send tags=a; receive;";
    expect_rule("dead letter", once + "{|receive attempts=1}; ack");
    expect_rule("dead letter", once + "{reject|}; receive queue=d source=q; ack queue=d");
    expect_rule("dead letter", once + "receive queue=d source=q attempts={1|0}; ack queue=d");
    expect_rule("dead letter", "send; receive; receive count={2|1}; ack");
    expect_rule("lost", once + "reject; redrive queue=d; {receive n=2 count=1; ack n=2|}");
    expect_rule("twice", once + "reject; redrive queue=d tags={a|b}; receive n=2 count=1; ack n=2");
}

TEST(QueueHistory, ARewindBringsBackWhatItNames) {
    const std::string gone = "send; receive; ack;";
    expect_rule("returned", gone + "rewind {unknown|refused}; receive; ack");
    expect_rule("returned", gone + "rewind consumer=a; receive consumer={a|b}; ack");
    expect_rule("returned", gone + "rewind at_ms={2000|2001}; receive; ack");
    expect_rule("rewind", gone + "rewind at_ms={1001|1000}");
    expect_rule("rewind", gone + "rewind; {cancel|}");
}

TEST(QueueHistory, AnAcknowledgementAndItsSendsAreOne) {
    const std::string asked = "send; receive; ack unknown; +forward queue=p id=2 unknown;";
    const std::string sent = "receive queue=p id=2; ack queue=p;";
    expect_rule("lost", asked + "{" + sent + "|}");
    expect_rule("returned", asked + "{|" + sent + "} receive; ack");
    expect_rule("phantom", "send; receive; ack {done|denied}; +forward queue=p id=2;" + sent);
}

TEST(QueueHistory, ATransactionIsDecidedOnce) {
    const std::string open = "prepare transaction=t;";
    const std::string off = open + "roll_back transaction=t;";
    expect_rule("phantom", open + "commit transaction=t {unknown|refused}; receive; ack");
    expect_rule("lost", open + "commit transaction=t {unknown|done}");
    expect_rule("lost", open + "+prepare transaction=t id=2; commit transaction=t unknown;" +
                            "{|receive; ack}");
    expect_rule("transaction", off + "commit transaction=t {denied|done}");
    expect_rule("transaction", off + "commit transaction=t unknown; {|receive; ack}");
    expect_rule("transaction", off + "prepare transaction=t {denied|done}");
    expect_rule("transaction", off + "{|check_back transaction=t}");
    expect_rule("transaction", open + "{|commit transaction=t denied}; roll_back transaction=t");
    expect_rule("transaction", "prepare transaction=t {unknown|done}");
}

TEST(QueueHistory, ATopicGivesToAllThatWantIt) {
    const std::string topic = "define_topic queue=t target=q route=a.#.*;";
    expect_rule("lost", topic + "publish queue=t route={a|a.b}");
    expect_rule("phantom", topic + "publish queue=t route={a.b.c.d|b.a}; receive; ack");
    expect_rule("lost", topic + "+define_topic queue=t target=p;" +
                            "publish queue=t route=a.b unknown; {|receive; ack}");
    expect_rule("lost", topic + "define_topic queue=t target=p {unknown|done}; publish queue=t");
    expect_rule("phantom", topic + "delete_topic queue=t {unknown|done}; publish queue=t");
}

TEST(QueueHistory, ADefinitionExpectsItsRevision) {
    expect_rule("definition", "define; define; define expected={2|1}");
    expect_rule("definition", "define; define revision={2|1}");
}

TEST(QueueHistory, ALineWithAMistakeIsRefused) {
    EXPECT_FALSE(read_json_lines(R"({"e":"queue","op":"eat","outcome":"done"})"));
    EXPECT_FALSE(read_json_lines(R"({"e":"queue","op":"send"})"));
    EXPECT_FALSE(read_json_lines(R"({"e":"queue","op":"send","outcome":"done","id":"1"})"));
}

}  // namespace
}  // namespace causeway::sim
