// A gateway loop's part in covers: INV-cover-fence.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/client/streams.h"
#include "core/queue/command.h"
#include "test/core/message/runs.h"

namespace causeway::node::covers_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Lines = std::vector<std::string>;

constexpr GroupId kAway{1};
constexpr GroupId kPartner{2};
constexpr GroupId kThird{3};
constexpr CoverNumber kCover = 40;

// A command in words, with its cover.
std::string text_of(CommandKind kind, ByteReader in) {
    const auto under = [](std::uint64_t cover) { return "@" + std::to_string(cover); };
    if (Publish one; kind == CommandKind::kPublish && decode(in, one)) {
        return std::string(one.body) + under(one.cover);
    }
    if (PublishRun run; kind == CommandKind::kRun && decode(in, run)) {
        return "run" + under(run.cover);
    }
    if (CoverOrder order; kind == CommandKind::kCover && decode(in, order)) {
        return order.action == CoverOrder::Action::kAsk ? "ask" : "return" + under(order.number);
    }
    return kind == CommandKind::kRefused ? "void" : "other";
}

// Three sets, each led by the node of its number. Those that are not `silent_` beat.
class LoopCovers : public ::testing::Test, public SubmitterEvents {
protected:
    LoopCovers() {
        for (const GroupId set : options_.sets) {
            tell(LeaderOfSet{set, NodeId(set.value()), Term(1)});
            tell(wire::StreamOpened{set, 0, attachments_[set], 7, Index(10)});
        }
    }

    void tell(ToLoop message) {
        std::vector<ToLoop> one;
        one.push_back(std::move(message));
        streams_.take(one, now_);
        streams_.flush();
    }
    void pass(MonoMs ms) {
        for (const MonoMs end = now_ + ms; now_ < end;) {
            now_ += 50;
            for (const GroupId set : options_.sets) {
                if (!silent_.contains(set)) {
                    tell(LocalNotifications{set, attachments_[set], Index(10), nullptr});
                }
            }
            streams_.on_tick(now_);
        }
    }
    void answer(GroupId set, ResultCode code, std::uint64_t number = 0, std::uint64_t count = 1) {
        auto outputs = std::make_shared<StreamOutputs>();
        CommandResult& result = outputs->results.emplace_back();
        result = {answered_[set] + 1, code, {}};
        ByteWriter(result.detail).varint(number);
        answered_[set] += count;
        tell(LocalNotifications{set, attachments_[set], Index(10), outputs});
    }
    template <typename Command>
    void submit(const Command& command, std::uint64_t token, bool standby = true) {
        std::string bytes;
        encode(CommandHeader{}, command, bytes);
        streams_.submit_to(kAway, bytes, CommandTag{1, 1, token, standby});
        streams_.flush();
    }
    void publish(std::string_view body, std::uint8_t qos = 1, bool standby = true) {
        submit(Publish{.topic = "t", .body = body, .qos = qos}, body.front() - 'a' + 1, standby);
    }
    void cover() {
        streams_.want_covers();
        silent_.insert(kAway);
        pass(Covers::kSetSilenceTimeoutMs);
        EXPECT_THAT(sent(kPartner), ElementsAre("ask"));
        answer(kPartner, ResultCode::kOk, kCover);
    }
    void come_back(std::uint64_t applied = 0) {
        silent_.erase(kAway);
        sent(kAway);
        tell(wire::Welcome{kAway, 0, attachments_[kAway], applied});
    }
    Lines sent(GroupId set) { return std::exchange(sent_[set], {}); }
    Lines heard() { return std::exchange(heard_, {}); }

    void take(const FrameFromLoop& message) {
        if (const auto* open = std::get_if<wire::OpenStream>(&message.frame)) {
            attachments_[open->set] = open->attachment;
        } else if (const auto* attach = std::get_if<wire::AttachStream>(&message.frame)) {
            attachments_[attach->set] = attach->attachment;
        } else if (const auto* commands = std::get_if<wire::Commands>(&message.frame)) {
            ByteReader frames(commands->frames);
            for (std::string_view command; next_frame(frames, command);) {
                ByteReader in(command);
                CommandHeader header;
                ASSERT_TRUE(decode_header(in, header));
                sent_[commands->set].push_back(text_of(header.kind, in));
            }
        }
    }
    void on_result(const CommandTag& tag, ResultCode code, std::string_view) override {
        heard_.push_back((code == ResultCode::kOk          ? "ok "
                          : code == ResultCode::kDuplicate ? "unknown "
                                                           : "refused ") +
                         std::to_string(tag.token));
    }
    void on_result_lost(const CommandTag& tag, bool) override {
        heard_.push_back("lost " + std::to_string(tag.token));
    }
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override {}
    void on_home_lost(GroupId) override { heard_.emplace_back("home lost"); }
    void on_home_covered(GroupId) override { heard_.emplace_back("covered"); }

    StreamsOptions options_{.slots = SlotMap::even(kAway, 3), .sets = {kAway, kPartner, kThird}};
    MonoMs now_ = 1'000;
    Streams streams_{options_, *this, [this](const FrameFromLoop& message) { take(message); },
                     now_};
    std::set<GroupId> silent_;
    std::map<GroupId, wire::Attachment> attachments_;
    std::map<GroupId, std::uint64_t> answered_;
    std::map<GroupId, Lines> sent_;
    Lines heard_;
};

TEST_F(LoopCovers, ALoopWithoutAStandbyAsksForNone) {
    publish("a", 1, false);
    silent_.insert(kAway);
    pass(options_.give_up_ms);
    EXPECT_THAT(sent(kPartner), IsEmpty());
    EXPECT_THAT(heard(), ElementsAre("home lost", "lost 1"));
}

TEST_F(LoopCovers, OnlyQos1WithAStandbyGoesToThePartner) {
    publish("a");
    publish("b", 2);
    publish("c", 1, false);
    cover();
    publish("d");
    publish("e", 2);
    EXPECT_THAT(sent(kPartner), ElementsAre("a@40", "d@40"));
    EXPECT_THAT(heard(), ElementsAre("covered", "lost 3"));
    EXPECT_EQ(streams_.sent_twice(), 1U);
    come_back();
    EXPECT_THAT(sent(kAway), ElementsAre("void", "b@0", "void", "return@40", "e@0"));
    EXPECT_FALSE(streams_.available(kAway));
    for (int i = 0; i < 4; ++i) {
        answer(kAway, ResultCode::kOk);
    }
    EXPECT_TRUE(streams_.available(kAway));
    EXPECT_THAT(heard(), ElementsAre("ok 2"));
    EXPECT_THAT(sent(kAway), ElementsAre("a@0", "d@0")) << "the partner has not answered them";
}

TEST_F(LoopCovers, ACoveredSetsCongestionWindowHoldsNobody) {
    auto braked = std::make_shared<StreamOutputs>();
    braked->brake = Brake::kShut;
    tell(LocalNotifications{kAway, attachments_[kAway], Index(10), braked});
    for (std::size_t i = 0; i < LoopBrake::kWindowMin; ++i) {
        publish("a", 2);
    }
    EXPECT_TRUE(streams_.is_braked(kAway));
    cover();
    pass(50);
    EXPECT_FALSE(streams_.is_braked(kAway));
}

TEST_F(LoopCovers, TheStreamIsKeptWhileThePartnerConfirms) {
    cover();
    heard();
    for (int i = 0; i < 100; ++i) {
        pass(Covers::kCoverRequestIntervalMs);
        answer(kPartner, ResultCode::kOk, kCover);
    }
    EXPECT_THAT(heard(), IsEmpty());
    pass(Covers::kCoverRequestIntervalMs);
    answer(kPartner, ResultCode::kOk, 0);
    pass(options_.give_up_ms);
    EXPECT_THAT(heard(), ElementsAre("home lost"));
    sent(kAway);
    tell(wire::StreamOpened{kAway, 0, attachments_[kAway], 8, Index(20)});
    EXPECT_THAT(sent(kAway), ElementsAre("return@40"));
}

TEST_F(LoopCovers, ThePartnersAnswersDoNotWaitForARetainedPublishOfTheSetThatIsAway) {
    publish("a");
    answer(kAway, ResultCode::kLater);
    cover();
    publish("b");
    answer(kPartner, ResultCode::kOk);
    EXPECT_THAT(heard(), ElementsAre("covered", "ok 1", "ok 2"));
}

TEST_F(LoopCovers, WhatComesBehindTheMarkGoesBackInItsOrder) {
    cover();
    for (const char* body : {"a", "b", "c"}) {
        publish(body);
    }
    answer(kPartner, ResultCode::kOk);
    answer(kPartner, ResultCode::kMoved);
    publish("d");
    answer(kPartner, ResultCode::kMoved);
    come_back();
    EXPECT_THAT(sent(kAway), ElementsAre("return@40", "b@0", "c@0", "d@0"));
    EXPECT_THAT(heard(), ElementsAre("covered", "ok 1"));
}

TEST_F(LoopCovers, NoOtherPartnerIsUsedBeforeTheSetHasAnswered) {
    cover();
    publish("a");
    silent_.insert(kPartner);
    pass(Covers::kSetSilenceTimeoutMs + Covers::kCoverRequestIntervalMs);
    EXPECT_EQ(streams_.taker_of(kAway), kAway);
    EXPECT_THAT(sent(kThird), ElementsAre("ask")) << "for the partner itself";
    come_back();
    EXPECT_THAT(sent(kAway), ElementsAre("return@40", "a@0"));
}

TEST_F(LoopCovers, ARunThatTheSetHasPerformedInPartKeepsTheNumbers) {
    const std::string messages = run_messages({"", "", ""});
    submit(PublishRun{.topic = "t", .messages = messages}, 1);
    publish("b", 2);
    cover();
    EXPECT_THAT(sent(kPartner), ElementsAre("run@40"));
    come_back(2);
    EXPECT_THAT(sent(kAway), ElementsAre("void", "b@0", "return@40"));
    answer(kAway, ResultCode::kOk, 2, 2);
    answer(kAway, ResultCode::kStale);
    answer(kAway, ResultCode::kOk);
    EXPECT_THAT(heard(), ElementsAre("covered", "ok 2"));
}

TEST_F(LoopCovers, ThePartnersRefusalProvesNothingOfWhatTheSetWasSent) {
    publish("a");
    cover();
    publish("b");
    answer(kPartner, ResultCode::kQuotaExceeded);
    answer(kPartner, ResultCode::kQuotaExceeded);
    EXPECT_THAT(heard(), ElementsAre("covered", "unknown 1", "refused 2"));
}

TEST_F(LoopCovers, WhatFollowsARefusalGoesToNoOtherSet) {
    publish("a");
    publish("b");
    answer(kAway, ResultCode::kQuotaExceeded);
    cover();
    EXPECT_THAT(heard(), ElementsAre("refused 1", "covered", "lost 2"));
    publish("c");
    publish("d");
    answer(kPartner, ResultCode::kQuotaExceeded);
    publish("e");
    answer(kPartner, ResultCode::kMoved);
    EXPECT_THAT(heard(), ElementsAre("refused 3", "lost 4", "lost 5"));
    come_back(1);
    EXPECT_THAT(sent(kAway), ElementsAre("void", "return@40"));
}

TEST_F(LoopCovers, ASendGoesToAnotherSetOnlyIfTheFirstHasRefusedIt) {
    const mq::Command send{"q", mq::Send{}};
    submit(send, 1);
    cover();
    EXPECT_THAT(heard(), ElementsAre("covered", "lost 1"));
    submit(send, 2);
    submit(send, 3);
    come_back();
    answer(kAway, ResultCode::kStale);
    answer(kAway, ResultCode::kOk);
    EXPECT_THAT(sent(kAway), ElementsAre("void", "return@40"));
    answer(kPartner, ResultCode::kOk);
    answer(kPartner, ResultCode::kMoved);
    EXPECT_THAT(sent(kAway), ElementsAre("other"));
    answer(kAway, ResultCode::kOk);
    EXPECT_THAT(heard(), ElementsAre("ok 2", "ok 3"));
}

TEST_F(LoopCovers, ASendDoesNotWaitForACoverThatNeverComes) {
    silent_ = {kAway, kPartner, kThird};
    pass(options_.give_up_ms);
    heard();
    submit(mq::Command{"q", mq::Send{}}, 1);
    pass(2 * Covers::kCoverRequestIntervalMs);
    EXPECT_THAT(heard(), ElementsAre("lost 1"));
}

}  // namespace
}  // namespace causeway::node::covers_test
