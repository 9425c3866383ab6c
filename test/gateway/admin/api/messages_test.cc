// What apps send and consume by HTTP while the core has no room for more: they wait, as devices do.
#include "gateway/apps/messages_api.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/io/http_connection.h"
#include "core/message/command.h"
#include "gateway/admin/api/guard/guard.h"
#include "gateway/http/json_body.h"
#include "gateway/queues/api/queues_api.h"

namespace causeway::api {
namespace messages_test {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr GroupId kSet{1};

// Takes commands and answers none. Reads find nothing.
class TestSet final : public Submitter, public Records {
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
    Records* records() override { return this; }
    void find(std::string_view, Take take) override { reads.push_back(std::move(take)); }
    void read(GroupId, const RecordQuery&, Take take) override { reads.push_back(std::move(take)); }
    void watch(Changed) override {}

    std::vector<Take> reads;
    std::vector<std::pair<CommandKind, CommandTag>> taken;
    bool room = true;
    bool leader = true;

private:
    std::vector<GroupId> sets_{kSet};
};

// A caller without a connection counts as gone. No answer reaches this one.
struct IdleServer final : io::HttpHost {
    explicit IdleServer(io::Loop& loop) : wheel(loop, {}, [](std::uint64_t) {}) {}
    void handle(io::HttpRequest, io::HttpResponder, std::string_view) override {}
    bool passes_on(const io::HttpRequest&, std::uint32_t) override { return false; }
    void retire(std::uint32_t) override {}
    [[nodiscard]] const io::HttpServerOptions& options() const override { return defaults; }
    [[nodiscard]] io::LoopTimers& timers() override { return wheel; }
    bool hold(std::size_t, std::size_t, std::size_t) override { return true; }
    [[nodiscard]] std::int64_t now_s() const override { return 0; }

    io::HttpServerOptions defaults;
    io::LoopTimers wheel;
};

// By a queue, or else by a publish.
class MessagesTest : public testing::TestWithParam<bool> {
protected:
    MessagesTest() { add_queue_routes(queues_api, routes); }

    void ask(const std::string& path, const std::string& body) {
        io::HttpRequest request;
        request.method = "POST";
        request.path = path;
        request.body = body;
        exchange = std::make_shared<io::HttpExchange>();
        exchange->connection = &connection;
        io::HttpResponder responder(exchange);
        responder.filter([this, of = exchange.get()](const io::HttpResponse& response,
                                                     const io::HttpResponder&) {
            of->connection = nullptr;
            answers.push_back(response.status);
        });
        routes.serve(guard, {loop, request, std::move(responder), "127.0.0.1:9"});
        exchange->client_gone = leaves_at_once;
        if (leaves_at_once && exchange->on_gone) {
            std::exchange(exchange->on_gone, nullptr)();
        }
        RecordsFound nothing{};
        for (auto& take : std::exchange(set.reads, {})) {
            take(&nothing);
        }
        sets.on_timer();
    }
    void send() {
        if (GetParam()) {
            ask("/v1/queues/q/messages", R"({"payload": "x"})");
        } else {
            ask("/v1/publish", R"({"topic": "t", "payload": "x"})");
        }
    }
    void on_room() {
        messages.on_room();
        sets.on_room();
        sets.on_timer();
    }
    [[nodiscard]] std::vector<CommandKind> taken() const {
        std::vector<CommandKind> kinds;
        kinds.reserve(set.taken.size());
        for (const auto& [kind, tag] : set.taken) {
            kinds.push_back(kind);
        }
        return kinds;
    }

    io::Loop loop;
    IdleServer server{loop};
    io::HttpConnection connection{server, 0, nullptr};
    std::vector<int> answers;
    bool leaves_at_once = false;
    TestSet set;
    Marking marking{loop, nullptr};
    Routes routes;
    registry::Directory directory;
    Guard guard{loop,
                [] {
                    AccessOptions options;
                    options.is_own_user = [](std::string_view) { return true; };
                    return options;
                }(),
                directory, nullptr};
    MessagesApi messages{set, marking, guard, routes, nullptr};
    SetClient sets{set, [] { return MonoMs{1}; }};
    queues::Client client{sets};
    QueuesApi queues_api{loop, client, set, guard, nullptr, marking};
    std::shared_ptr<io::HttpExchange> exchange;  // of the last request
};

INSTANTIATE_TEST_SUITE_P(Ways, MessagesTest, testing::Bool());

TEST_P(MessagesTest, AMessageWaitsForRoomAndIsNotRefused) {
    set.room = false;
    send();
    send();
    on_room();
    EXPECT_THAT(answers, IsEmpty());
    EXPECT_THAT(set.taken, IsEmpty());
    set.room = true;
    send();
    EXPECT_THAT(set.taken, IsEmpty()) << "not before those that wait";
    on_room();
    ASSERT_THAT(set.taken, SizeIs(3));
    EXPECT_LT(set.taken[0].second.token, set.taken[1].second.token);
    EXPECT_LT(set.taken[1].second.token, set.taken[2].second.token);
    std::string detail;
    mq::Answer sent;
    sent.outcomes.resize(1);
    mq::encode(sent, detail);
    sets.on_result(set.taken[0].second, ResultCode::kOk, detail);
    messages.on_result(set.taken[0].second, ResultCode::kOk, {});
    EXPECT_THAT(answers, ElementsAre(GetParam() ? 201 : 200));
}

TEST_P(MessagesTest, WhatSomebodyGaveUpWaitingForIsNotSent) {
    set.room = false;
    send();
    ASSERT_TRUE(exchange->on_gone);
    std::exchange(exchange->on_gone, nullptr)();
    leaves_at_once = true;  // while the queue is looked up
    send();
    set.room = true;
    on_room();
    EXPECT_THAT(set.taken, IsEmpty());
}

// An empty answer would say that there is nothing in the queue.
TEST_P(MessagesTest, ConsumersWaitForNoRoom) {
    set.room = false;
    ask("/v1/queues/q/receive", "{}");
    ask("/v1/queues/q/ack", R"({"receipts": ["1.1.9"]})");
    EXPECT_THAT(taken(), ElementsAre(CommandKind::kQueue, CommandKind::kQueue));
    EXPECT_THAT(answers, IsEmpty());
}

TEST_P(MessagesTest, WhoWaitsHearsThatTheLeaderIsGone) {
    set.room = false;
    send();
    set.leader = false;
    on_room();
    EXPECT_THAT(answers, ElementsAre(503));
    send();
    sets.on_timer();  // The other sets are asked whether the queue spreads.
    EXPECT_THAT(answers, ElementsAre(503, 503));
    EXPECT_THAT(set.taken, IsEmpty());
}

}  // namespace messages_test
}  // namespace causeway::api
