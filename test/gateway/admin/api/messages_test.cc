// What apps send and consume by HTTP while the core has no room for more: they wait, as devices do.
#include "gateway/admin/api/messages_api.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/io/http_connection.h"
#include "core/message/command.h"
#include "gateway/admin/api/json_body.h"

namespace causeway::api {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr GroupId kSet{1};

// Takes commands and answers none.
class TestSet final : public Submitter {
public:
    [[nodiscard]] GroupId home(std::string_view) const override { return kSet; }
    bool submit_to(GroupId, std::string_view command, const CommandTag& tag) override {
        ByteReader in(command);
        CommandHeader header;
        EXPECT_TRUE(decode_header(in, header));
        taken.emplace_back(header.kind, tag);
        return room;
    }
    bool withdraw(std::string_view, const CommandTag&) override { return false; }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return sets_; }
    void acknowledge(std::string_view, const AckRange&, bool) override {}
    bool submit_unlogged(std::string_view, const Publish&) override { return true; }
    [[nodiscard]] bool has_room(GroupId) const override { return room; }
    [[nodiscard]] bool available(GroupId) const override { return leader; }
    [[nodiscard]] bool all_available() const override { return leader; }
    void flush() override {}

    std::vector<std::pair<CommandKind, CommandTag>> taken;
    bool room = true;
    bool leader = true;

private:
    std::vector<GroupId> sets_{kSet};
};

class MessagesTest : public testing::Test {
protected:
    MessagesTest() { messages.attach(&set); }

    void ask(const std::string& path, const std::string& body) {
        io::HttpRequest request;
        request.method = "POST";
        request.body = body;
        exchange = std::make_shared<io::HttpExchange>();
        io::HttpResponder responder(exchange);
        responder.filter([this](const io::HttpResponse& response, const io::HttpResponder&) {
            answers.push_back(response.status);
        });
        messages.handle(path, request, std::move(responder));
    }
    [[nodiscard]] std::vector<CommandKind> taken() const {
        std::vector<CommandKind> kinds;
        for (const auto& [kind, tag] : set.taken) {
            kinds.push_back(kind);
        }
        return kinds;
    }

    io::Loop loop;
    TestSet set;
    MessagesApi messages{loop};
    std::vector<int> answers;
    std::shared_ptr<io::HttpExchange> exchange;  // of the last request
};

TEST_F(MessagesTest, AMessageWaitsForRoomAndIsNotRefused) {
    set.room = false;
    ask("q/messages", R"({"payload": "1"})");
    ask("q/messages", R"({"payload": "2"})");
    messages.on_room();
    EXPECT_THAT(answers, IsEmpty());
    EXPECT_THAT(set.taken, IsEmpty());
    set.room = true;
    ask("q/messages", R"({"payload": "3"})");
    EXPECT_THAT(set.taken, IsEmpty()) << "not before those that wait";
    messages.on_room();
    ASSERT_THAT(set.taken, SizeIs(3));
    EXPECT_LT(set.taken[0].second.token, set.taken[1].second.token);
    EXPECT_LT(set.taken[1].second.token, set.taken[2].second.token);
    std::string detail;
    ByteWriter(detail).varint(7);
    messages.on_result(set.taken[0].second, ResultCode::kOk, detail);
    EXPECT_THAT(answers, ElementsAre(201));
}

TEST_F(MessagesTest, WhatSomebodyGaveUpWaitingForIsNotSent) {
    set.room = false;
    ask("q/messages", R"({"payload": "1"})");
    ASSERT_TRUE(exchange->on_gone);
    std::exchange(exchange->on_gone, nullptr)();
    set.room = true;
    messages.on_room();
    EXPECT_THAT(set.taken, IsEmpty());
}

// An empty answer would say that there is nothing in the queue.
TEST_F(MessagesTest, ConsumersWaitForNoRoom) {
    set.room = false;
    ask("q/receive", "{}");
    ask("q/ack", R"({"receipts": ["1.1.9"]})");
    EXPECT_THAT(taken(), ElementsAre(CommandKind::kQueueReceive, CommandKind::kQueueAck));
    EXPECT_THAT(answers, IsEmpty());
}

TEST_F(MessagesTest, WhoWaitsHearsThatTheLeaderIsGone) {
    set.room = false;
    ask("q/messages", R"({"payload": "1"})");
    set.leader = false;
    messages.on_room();
    EXPECT_THAT(answers, ElementsAre(503));
    ask("q/messages", R"({"payload": "1"})");
    EXPECT_THAT(answers, ElementsAre(503, 503));
    EXPECT_THAT(set.taken, IsEmpty());
}

}  // namespace
}  // namespace causeway::api
