// A whole node on a disk of its own, with its threads: what only they together can do wrong.
#include "cluster/node/node.h"

#include <gtest/gtest.h>

#include <atomic>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/calendar.h"
#include "core/io/clock.h"
#include "core/message/body.h"
#include "test/core/store/temp_dir.h"

namespace causeway::node {
namespace {

constexpr GroupId kSet{1};
constexpr std::uint64_t kHourMs = 3'600'000;

// The real clocks, and what a test lets pass.
class TestClock final : public Clock {
public:
    [[nodiscard]] MonoMs mono_ms() const override { return clock_.mono_ms() + mono_; }
    [[nodiscard]] std::uint64_t wall_ms() const override { return clock_.wall_ms() + wall_; }
    void pass(std::uint64_t ms) {
        mono_ += ms;
        wall_ += ms;
    }

private:
    io::SystemClock clock_;
    std::atomic<std::uint64_t> mono_{0};
    std::atomic<std::uint64_t> wall_{0};
};

// Every payload goes to a sink.
class ToSink final : public Router {
public:
    [[nodiscard]] bool interested(std::string_view) const override { return true; }
    std::uint64_t route(const Publish& publish, SetMs, std::string& outputs) override {
        RouteOutput output;
        output.kind = RouteKind::kSink;
        output.target = "http";
        output.body = parse_body(publish.body).payload;
        append_route_output(output, outputs);
        return 1;
    }
};

class NodeTest : public ::testing::Test, public SubmitterEvents {
protected:
    void TearDown() override { stop(); }
    void start() {
        NodeOptions options;
        options.data_dir = directory_.path();
        options.log.segment_bytes = 4U << 20;
        options.disk_reserve_bytes = 0;
        auto node = Node::open(
            options, clock, [this]() -> Router& { return router_; },
            [](const std::string& line) { FAIL() << line; });
        ASSERT_TRUE(node.has_value()) << node.error().message;
        node_ = std::move(*node);
        link_ = node_->link(loop_, *this);
        outbox_ = node_->outbox(loop_, kSet);
    }
    void stop() {
        if (node_) {
            node_->stop();
            link_.reset();
            outbox_.reset();
            node_.reset();
        }
    }
    // The detail of the result, which must be good.
    template <typename Command>
    std::string ask(std::string_view key, const Command& command) {
        std::string bytes;
        encode(CommandHeader{}, command, bytes);
        result_.reset();
        link_->submit(key, bytes, CommandTag{1, 1, 1});
        link_->flush();
        while (!result_) {
            loop_.turn();
        }
        return std::move(*result_);
    }
    void publish(std::string_view payload, std::uint64_t epoch = 0) {
        const std::string body = make_body("", payload);
        Publish command;
        command.epoch = epoch;
        command.client_id = "c";
        command.topic = "status";
        command.body = body;
        ask("status", command);
    }
    struct Owed {
        std::vector<OwedDelivery> deliveries;
        SetMs now = 0;
    };
    Owed owed() {
        std::optional<Owed> found;
        bool asked = false;
        outbox_->on_ready([&](std::string_view sink) {
            if (!std::exchange(asked, true)) {
                outbox_->read(sink, 0, 1U << 20,
                              [&](std::vector<OwedDelivery> all, SetMs now, std::uint64_t) {
                                  found = Owed{std::move(all), now};
                              });
            }
        });
        while (!found) {
            loop_.turn();
        }
        outbox_->on_ready([](std::string_view) {});
        return std::move(*found);
    }
    std::uint64_t age_of_owed() {
        const Owed all = owed();
        return all.now - all.deliveries.at(0).sent_at;
    }

    // SubmitterEvents.
    void on_result(const CommandTag&, ResultCode code, std::string_view detail) override {
        EXPECT_EQ(code, ResultCode::kOk);
        result_ = detail;
    }
    void on_result_lost(const CommandTag&, bool) override { FAIL(); }
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override {}
    void on_home_lost(GroupId) override {}

    TestClock clock;

private:
    store::TempDir directory_;
    ToSink router_;
    io::Loop loop_;
    std::unique_ptr<Node> node_;
    std::unique_ptr<Submitter> link_;
    std::unique_ptr<Outbox> outbox_;
    std::optional<std::string> result_;
};

// The hour could be a wrong clock, for which a sink must not give a delivery up.
TEST_F(NodeTest, WhatASinkIsOwedGrowsOlderByAStopOnceThatIsNoLongerDoubted) {
    start();
    publish("x");
    stop();
    clock.pass(kHourMs);
    start();
    EXPECT_LT(age_of_owed(), kHourMs);
    clock.pass(Calendar::kDoubtMs);
    publish("y");
    EXPECT_GE(age_of_owed(), kHourMs);
}

TEST_F(NodeTest, WhatASinkIsOwedGrowsOlderWhileNothingHappens) {
    start();
    publish("x");
    clock.pass(kHourMs);
    EXPECT_GE(age_of_owed(), kHourMs);
}

// Each connection takes the one before over and says "online" as soon as it may.
TEST_F(NodeTest, RulesSeeAWillBeforeTheFirstWordOfTheNextConnection) {
    start();
    std::vector<std::string> expected;
    for (std::uint64_t connection = 1; connection <= 100; ++connection) {
        const std::string number = std::to_string(connection);
        const std::string body = make_body("", "offline " + number);
        Open open;
        open.client_id = "c";
        open.nonce = connection;
        open.will = WillView{"status", body, 0, 0, 1, true};
        OpenAnswer answer;
        ASSERT_TRUE(decode(ask("c", open), answer));
        publish("online " + number, answer.epoch);
        expected.push_back("online " + number);
        expected.push_back("offline " + number);
    }
    expected.pop_back();
    std::vector<std::string> got;
    for (const OwedDelivery& delivery : owed().deliveries) {
        got.emplace_back(delivery.request.view());
    }
    EXPECT_EQ(got, expected);
}

}  // namespace
}  // namespace causeway::node
