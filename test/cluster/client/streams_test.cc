// The gateway's end of the streams: INV-once-in-order, INV-stream-window, INV-reattach,
// INV-dead-gateway.
#include "cluster/client/streams.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/message/still_waiting.h"
#include "test/core/message/runs.h"

namespace causeway::node {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr GroupId kSet{1};
constexpr NodeId kFirst{1};
constexpr NodeId kSecond{2};
constexpr std::uint64_t kRunToken = 99;

class Events final : public SubmitterEvents {
public:
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override {
        log.push_back("result " + std::to_string(tag.token) + " " +
                      std::to_string(static_cast<int>(code)));
        for (ByteReader in(tag.token == kRunToken ? detail : ""); !in.at_end();) {
            log.back() += " #" + std::to_string(in.u16());
        }
    }
    void on_result_lost(const CommandTag& tag, bool sent) override {
        log.push_back((sent ? "lost " : "never sent ") + std::to_string(tag.token));
    }
    void on_outputs(const StreamOutputs& outputs) override {
        log.push_back("outputs " + std::to_string(outputs.deliveries.size()));
    }
    void on_room() override { log.emplace_back("room"); }
    void on_home_lost(GroupId home) override {
        log.push_back("home lost " + std::to_string(home.value()));
    }
    std::vector<std::string> take() { return std::exchange(log, {}); }
    std::vector<std::string> log;
};

class StreamsTest : public ::testing::Test {
protected:
    StreamsTest() {
        options.sets = {kSet};
        options.slots = SlotMap::even(kSet, 1);
        options.window_commands = 4;
        make();
    }
    void make() {
        streams.emplace(
            options, events, [this](FrameFromLoop message) { sent.push_back(message); }, now);
    }

    void tell(ToLoop message) {
        std::vector<ToLoop> one;
        one.push_back(std::move(message));
        streams->take(one, now);
    }
    template <typename Frame>
    Frame sent_frame(std::size_t at) {
        return std::get<Frame>(sent.at(at).frame);
    }
    // The attachment of the newest try.
    wire::Attachment attachment() {
        const wire::Frame& frame = sent.back().frame;
        const auto* open = std::get_if<wire::OpenStream>(&frame);
        return open != nullptr ? open->attachment : std::get<wire::AttachStream>(frame).attachment;
    }
    // An open stream number 7 at the first node.
    void open() {
        tell(LeaderOfSet{kSet, kFirst, Term(1)});
        tell(wire::StreamOpened{kSet, 0, attachment(), 7, Index(10)});
        sent.clear();
        events.log.clear();
    }
    // The same, for what has been submitted before.
    void open_in_place() {
        tell(LeaderOfSet{kSet, kFirst, Term(1)});
        const wire::Attachment asked = attachment();
        sent.clear();
        tell(wire::StreamOpened{kSet, 0, asked, 7, Index(10)});
    }
    bool submit(std::uint64_t token, std::size_t size = 0) {
        std::string command;
        const std::string body(size, 'x');
        Publish publish;
        publish.topic = "a/b";
        publish.body = body;
        encode(CommandHeader{}, publish, command);
        return streams->submit("a/b", command, CommandTag{1, 1, token});
    }
    void submit_unlogged() {
        Publish publish;
        publish.topic = "a/b";
        streams->submit_unlogged("a/b", publish);
    }
    // What the QoS 0 publishes in a Commands frame come before.
    std::vector<std::uint64_t> places(std::size_t at) {
        const auto commands = sent_frame<wire::Commands>(at);
        std::vector<std::uint64_t> found;
        ByteReader in(commands.unlogged);
        std::string_view command;
        while (next_frame(in, command)) {
            found.push_back(number_of(command));
        }
        return found;
    }
    // The numbers of the commands in a Commands frame.
    std::vector<std::uint64_t> numbers(std::size_t at) {
        const auto commands = sent_frame<wire::Commands>(at);
        std::vector<std::uint64_t> found;
        ByteReader in(commands.frames);
        std::string_view command;
        while (next_frame(in, command)) {
            ByteReader fields(command);
            CommandHeader header;
            EXPECT_TRUE(decode_header(fields, header));
            EXPECT_EQ(header.stream, 7U);
            found.push_back(header.seq);
        }
        return found;
    }
    std::vector<CommandKind> kinds(std::size_t at) {
        const auto commands = sent_frame<wire::Commands>(at);
        std::vector<CommandKind> found;
        ByteReader in(commands.frames);
        std::string_view command;
        while (next_frame(in, command)) {
            ByteReader fields(command);
            CommandHeader header;
            EXPECT_TRUE(decode_header(fields, header));
            found.push_back(header.kind);
        }
        return found;
    }
    static LocalNotifications news(wire::Attachment attachment, std::uint64_t upto,
                          std::vector<std::uint64_t> seqs) {
        auto outputs = std::make_shared<StreamOutputs>();
        outputs->stream = 7;
        for (const std::uint64_t seq : seqs) {
            outputs->results.push_back(CommandResult{seq, ResultCode::kOk, {}});
        }
        return LocalNotifications{kSet, attachment, Index(upto), outputs};
    }

    StreamsOptions options;
    Events events;
    MonoMs now = 1'000;
    std::vector<FrameFromLoop> sent;
    std::optional<Streams> streams;
};

TEST_F(StreamsTest, ABrakeStopsOnlyMessagesAndEndsWithItsLeader) {
    open();
    const auto brake = [this](Brake state) {
        wire::StreamNews news{kSet, 0, 1, Index(10), {}, 0};
        news.outputs.brake = state;
        tell(news);
    };
    brake(Brake::kShut);
    brake(Brake::kUnchanged);
    EXPECT_FALSE(streams->takes_messages(kSet));
    EXPECT_TRUE(streams->has_room(kSet));
    brake(Brake::kOpen);
    EXPECT_THAT(events.take(), ElementsAre("room"));
    brake(Brake::kShut);
    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    EXPECT_THAT(events.take(), ElementsAre("room"));
    EXPECT_TRUE(streams->takes_messages(kSet));
}

TEST_F(StreamsTest, MessagesStartSlowlyAfterABrake) {
    options.window_commands = 4096;
    make();
    open();
    for (const Brake state : {Brake::kShut, Brake::kOpen}) {
        wire::StreamNews told{kSet, 0, 1, Index(10), {}, 0};
        told.outputs.brake = state;
        tell(told);
    }
    std::uint32_t submitted = 0;
    const auto fill = [&] {
        const std::uint32_t before = submitted;
        while (streams->takes_messages(kSet) && submit(++submitted)) {
        }
        streams->flush();
        return submitted - before;
    };
    EXPECT_EQ(fill(), LoopBrake::kWindowMin);
    EXPECT_TRUE(streams->has_room(kSet));
    events.take();
    tell(news(1, 11, {1, 2}));
    EXPECT_THAT(events.take(), testing::Contains("room"));
    EXPECT_EQ(fill(), 4U);

    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    streams->on_tick(now += options.give_up_ms - 1);
    EXPECT_EQ(fill(), 0U) << "the next leader would get all of them at once";
    streams->on_tick(++now);
    EXPECT_EQ(fill(), options.window_commands) << "the set is given up";
}

TEST(LoopBrakeTest, ItsWindowDoublesOnlyWhileItIsUsedAndOpen) {
    LoopBrake brake;
    brake.on_notification(1, 1, 0);
    EXPECT_GT(brake.window(), 4096U);
    brake.set_engaged(true);
    brake.on_notification(16, 16, 0);
    EXPECT_EQ(brake.window(), 16U);
    brake.set_engaged(false);
    for (int i = 0; i < 6; ++i) {
        brake.on_notification(brake.window(), brake.window(), 0);
    }
    EXPECT_EQ(brake.window(), 1024U);
    brake.set_engaged(true);
    brake.set_engaged(false);
    EXPECT_EQ(brake.window(), 256U);
    for (MonoMs now = 0; now < 5'000; ++now) {
        brake.on_notification(1, 1, now);
    }
    EXPECT_EQ(brake.window(), 16U);
}

TEST_F(StreamsTest, AsksWhoeverLeadsForAStreamAndSendsWhatWaited) {
    EXPECT_TRUE(submit(1));
    streams->flush();
    EXPECT_THAT(sent, IsEmpty()) << "nobody leads";
    EXPECT_FALSE(streams->available(kSet));
    tell(LeaderOfSet{kSet, kFirst, Term(1)});
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(sent[0].to, kFirst);
    tell(wire::StreamOpened{kSet, 0, attachment(), 7, Index(10)});
    EXPECT_THAT(numbers(1), ElementsAre(1));
    EXPECT_TRUE(streams->available(kSet));
}

TEST_F(StreamsTest, WhatIsWithdrawnBeforeItIsSentIsNeverSent) {
    submit(1);
    submit(2);
    submit(3);
    EXPECT_TRUE(streams->withdraw("a/b", CommandTag{1, 1, 2}));
    EXPECT_FALSE(streams->withdraw("a/b", CommandTag{1, 1, 2}));
    open_in_place();
    EXPECT_THAT(numbers(0), ElementsAre(1, 2));
    EXPECT_THAT(kinds(0), ElementsAre(CommandKind::kPublish, CommandKind::kPublish));
    tell(news(sent_frame<wire::Commands>(0).attachment, 11, {1, 2}));
    EXPECT_THAT(events.take(), ElementsAre("result 1 0", "result 3 0"));
}

// Whoever got it first may have it in its log; whoever gets it next refuses it.
TEST_F(StreamsTest, WhatIsWithdrawnAfterItWasSentKeepsItsNumberAndSaysNothing) {
    open();
    submit(1);
    submit(2);
    streams->flush();
    EXPECT_FALSE(streams->withdraw("a/b", CommandTag{1, 1, 1}));
    sent.clear();
    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    tell(wire::Welcome{kSet, 0, attachment(), 0});
    EXPECT_THAT(numbers(1), ElementsAre(1, 2));
    EXPECT_THAT(kinds(1), ElementsAre(CommandKind::kRefused, CommandKind::kPublish));
    tell(news(sent_frame<wire::Commands>(1).attachment, 11, {1, 2}));
    EXPECT_THAT(events.take(), ElementsAre("result 1 0", "result 2 0"));
    EXPECT_FALSE(streams->withdraw("a/b", CommandTag{1, 1, 2})) << "its result was here";
}

TEST_F(StreamsTest, ALostStreamTellsWhatWasNeverSent) {
    open();
    submit(1);
    streams->flush();
    tell(PeerLinkReset{kFirst});
    submit(2);
    now += options.give_up_ms;
    streams->give_up_silent(now);
    EXPECT_THAT(events.take(), ElementsAre("home lost 1", "lost 1", "never sent 2"));
}

TEST_F(StreamsTest, AnswersInOrderAndOnce) {
    open();
    submit(1);
    submit(2);
    streams->flush();
    const auto attached = sent_frame<wire::Commands>(0).attachment;
    tell(news(attached, 11, {1, 2}));
    tell(news(attached, 12, {1, 2}));
    EXPECT_THAT(events.take(), ElementsAre("result 1 0", "result 2 0"));
}

TEST_F(StreamsTest, SendsAgainInOrderToTheNextLeaderOnlyWhatItHasNotApplied) {
    open();
    submit(1);
    submit(2);
    submit(3);
    streams->flush();
    sent.clear();
    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    const auto attach = sent_frame<wire::AttachStream>(0);
    EXPECT_EQ(sent[0].to, kSecond);
    EXPECT_EQ(attach.stream, 7U);
    EXPECT_EQ(attach.received, Index(10));
    submit(4);
    streams->flush();
    ASSERT_EQ(sent.size(), 1U) << "nothing before the welcome";
    tell(wire::Welcome{kSet, 0, attach.attachment, 1});
    EXPECT_THAT(numbers(1), ElementsAre(2, 3, 4));
    tell(news(attach.attachment, 15, {1, 2, 3, 4}));
    EXPECT_THAT(events.take(),
                ElementsAre("result 1 0", "result 2 0", "result 3 0", "result 4 0", "room"));
}

// A loop with a beat of 7 ms, at which a hundred devices have just published.
class BatchingStreams : public StreamsTest {
protected:
    void begin(std::uint32_t devices = 100) {
        options.window_commands = 4096;
        options.batcher.beat_ms = 7;
        make();
        tell(LeaderOfSet{kSet, kFirst, Term(1)});
        const wire::Attachment current = attachment();
        tell(wire::StreamOpened{kSet, 0, current, 7, Index(10)});
        auto outputs = std::make_shared<StreamOutputs>();
        outputs->level = kLevel;
        tell(LocalNotifications{kSet, current, Index(11), outputs});
        for (std::uint32_t slot = 0; slot < devices; ++slot) {
            publish_from(slot);
        }
        pass(100);
        sent.clear();
    }
    void publish_from(std::uint32_t slot, std::uint64_t epoch = 1) {
        std::string command;
        Publish publish;
        publish.epoch = epoch;
        publish.topic = "a/b";
        encode(CommandHeader{}, publish, command);
        streams->submit("a/b", command, CommandTag{slot, 1, 0});
        streams->flush();
    }
    void pass(MonoMs ms) {
        now += ms;
        streams->on_tick(now);
    }
    // The number of commands in each frame that was sent, negative if it is no batch.
    std::vector<int> frames() {
        std::vector<int> found;
        for (std::size_t at = 0; at < sent.size(); ++at) {
            const auto count = static_cast<int>(numbers(at).size());
            found.push_back(sent_frame<wire::Commands>(at).batched ? count : -count);
        }
        sent.clear();
        return found;
    }
};

TEST_F(BatchingStreams, PublishesOfQuietDevicesShareOneFrame) {
    begin();
    publish_from(1);
    publish_from(2);
    pass(3);
    publish_from(2);
    EXPECT_THAT(frames(), IsEmpty());
    pass(7);
    EXPECT_THAT(frames(), ElementsAre(3));
}

TEST_F(BatchingStreams, AClientThatPublishesAfterEachAnswerWaitsOnlyOnce) {
    begin();
    publish_from(1);
    pass(10);
    EXPECT_THAT(frames(), ElementsAre(1));
    publish_from(2);
    for (int i = 0; i < 3; ++i) {
        publish_from(1);
    }
    EXPECT_THAT(frames(), ElementsAre(-2, -1, -1));
}

TEST_F(BatchingStreams, BusyClientsAreKnownAmongManyConnections) {
    begin();
    const auto publish_from_each = [this] {
        for (const std::uint32_t slot : {5U, 1'029U, 65'541U}) {
            publish_from(slot);
        }
    };
    publish_from_each();
    pass(10);
    EXPECT_THAT(frames(), ElementsAre(3));
    publish_from_each();
    EXPECT_THAT(frames(), ElementsAre(-1, -1, -1));
}

TEST_F(BatchingStreams, NothingWaitsAtALoopWithFewDevices) {
    begin(10);
    publish_from(1);
    EXPECT_THAT(frames(), ElementsAre(-1));
}

TEST_F(BatchingStreams, NothingWaitsOnceTheLoadHasGone) {
    begin();
    pass(2 * Batcher::kRateWindowMs);
    publish_from(1);
    EXPECT_THAT(frames(), ElementsAre(-1));
}

TEST_F(BatchingStreams, ALoadThatWouldNotBeginBatchingDoesNotKeepItUp) {
    begin();
    for (int window = 0; window < 4; ++window) {
        for (std::uint32_t slot = 0; slot < 20; ++slot) {
            publish_from(slot);
        }
        pass(Batcher::kRateWindowMs);
    }
    sent.clear();
    publish_from(1);
    EXPECT_THAT(frames(), ElementsAre(-1));
}

TEST_F(BatchingStreams, WhatCannotWaitTakesTheBatchAlong) {
    begin();
    publish_from(1);
    publish_from(2, 0);
    EXPECT_THAT(frames(), ElementsAre(-2)) << "the publish of an app";
    publish_from(3);
    submit_unlogged();
    streams->flush();
    EXPECT_THAT(frames(), ElementsAre(-1)) << "QoS 0";
    publish_from(4);
    streams->acknowledge("c", {1, 1, 1}, true);
    streams->flush();
    EXPECT_THAT(frames(), ElementsAre(-2)) << "an acknowledgement that opens a window";
}

TEST_F(BatchingStreams, AFullBatchGoesAtOnce) {
    begin();
    for (std::uint32_t slot = 0; slot < 256; ++slot) {
        publish_from(slot);
    }
    EXPECT_THAT(frames(), ElementsAre(-256));
}

class StreamsWithRuns : public StreamsTest {
protected:
    StreamsWithRuns() {
        options.window_commands = 8;
        make();
        tell(LeaderOfSet{kSet, kFirst, Term(1)});
        current = attachment();
        tell(wire::StreamOpened{kSet, 0, current, 7, Index(10)});
        sent.clear();
    }
    void submit_run_of_four() {
        const std::string messages = run_messages({"", "", "", ""});
        std::string command;
        encode(CommandHeader{}, PublishRun{1, "c", true, "a/b", {}, {}, {}, {}, messages}, command);
        streams->submit("a/b", command, CommandTag{1, 1, kRunToken});
    }
    void answer(std::uint64_t seq, std::uint64_t count, ResultCode code = ResultCode::kOk) {
        auto outputs = std::make_shared<StreamOutputs>();
        outputs->level = kLevel;
        set_range(outputs->results.emplace_back(CommandResult{seq, code, {}}), count);
        tell(LocalNotifications{kSet, current, Index(11), outputs});
    }
    void go_to_second(std::uint64_t applied) {
        tell(LeaderOfSet{kSet, kSecond, Term(2)});
        current = attachment();
        sent.clear();
        tell(wire::Welcome{kSet, 0, current, applied});
    }
    wire::Attachment current = 0;
};

TEST_F(StreamsWithRuns, TheyBeginWhenTheSetHasToldItsLevelAndKeepToTheWindow) {
    submit(1);
    EXPECT_EQ(streams->run_messages_max(kSet), 0U);
    answer(1, 1);
    EXPECT_EQ(streams->run_messages_max(kSet), 8U);
    submit_run_of_four();
    EXPECT_EQ(streams->run_messages_max(kSet), 4U);
    submit_run_of_four();
    EXPECT_FALSE(streams->has_room(kSet));
    EXPECT_EQ(streams->run_messages_max(kSet), 1U);
    events.log.clear();
    tell(wire::StreamRefused{kSet, 0, current, wire::StreamRefused::Reason::kDead, {}});
    EXPECT_THAT(events.take(), ::testing::Contains("never sent 99").Times(8));
    EXPECT_EQ(streams->run_messages_max(kSet), 0U);
}

TEST_F(StreamsWithRuns, EachMessageHasANumberAndRangesNameTheirPacketIds) {
    submit(1);
    submit_run_of_four();
    submit_unlogged();
    submit(2);
    streams->flush();
    EXPECT_THAT(numbers(0), ElementsAre(1, 2, 6));
    EXPECT_THAT(places(0), ElementsAre(6));
    answer(1, 1);
    answer(2, 1);
    answer(3, 3, ResultCode::kQuotaExceeded);
    answer(6, 1);
    EXPECT_THAT(events.take(),
                ElementsAre("result 1 0", "result 99 0 #1", "result 99 6 #2 #3 #4", "result 2 0"));
}

TEST_F(StreamsWithRuns, OneThatWasAppliedInPartIsSentAgainAsAWhole) {
    submit_run_of_four();
    submit(2);
    streams->flush();
    answer(1, 1);
    go_to_second(2);
    EXPECT_THAT(numbers(0), ElementsAre(1, 5));
    answer(2, 1);  // from the ring
    answer(1, 2);  // of the duplicates
    answer(3, 2);
    EXPECT_THAT(events.take(),
                ElementsAre("result 99 0 #1", "result 99 0 #2", "result 99 0 #3 #4"));
}

TEST_F(StreamsWithRuns, OneThatWasAppliedIsNotSentAgain) {
    submit_run_of_four();
    submit(2);
    streams->flush();
    go_to_second(4);
    EXPECT_THAT(numbers(0), ElementsAre(5));
}

TEST_F(StreamsTest, HearsNothingFromAnAttachmentThatANewerOneReplaced) {
    open();
    submit(1);
    streams->flush();
    const auto before = sent_frame<wire::Commands>(0).attachment;
    tell(PeerLinkReset{kFirst});
    EXPECT_EQ(attachment(), before + 1);
    tell(news(before, 11, {1}));
    EXPECT_THAT(events.take(), IsEmpty());
    tell(wire::Welcome{kSet, 0, before + 1, 1});
    tell(news(before + 1, 11, {1}));
    EXPECT_THAT(events.take(), ElementsAre("result 1 0"));
}

TEST_F(StreamsTest, TakesAllOfAnEntryBeforeItAttachesAnewForAResultOutOfStep) {
    open();
    submit(1);
    submit(2);
    StreamOutputs mixed = *news(1, 11, {2, 1}).outputs;
    mixed.results.front().code = ResultCode::kResync;
    mixed.deliveries.resize(3);
    tell(wire::StreamNews{kSet, 0, 1, Index(11), mixed});
    EXPECT_THAT(events.take(), ElementsAre("result 1 0", "outputs 3"));
    EXPECT_EQ(std::get<wire::AttachStream>(sent.back().frame).received, Index(11));
}

TEST_F(StreamsTest, WaitsForTheWelcomeOfABusyLeaderThatHasConfirmedTheAttach) {
    open();
    submit(1);
    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    const auto first = attachment();
    now += options.give_up_ms - 1;
    tell(wire::StreamNews{kSet, 0, first, {}, {}});
    now += options.give_up_ms - 1;
    streams->on_tick(now);
    tell(wire::Welcome{kSet, 0, first, 0});
    tell(news(first, 11, {1}));
    EXPECT_THAT(events.take(), ElementsAre("result 1 0"));
}

TEST_F(StreamsTest, AConfirmedAttachEndsWithARefusalOrWithSilence) {
    open();
    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    const auto first = attachment();
    tell(wire::StreamNews{kSet, 0, first, {}, {}});
    tell(wire::StreamRefused{kSet, 0, first, wire::StreamRefused::Reason::kNotLeader, {}});
    tell(news(first, 11, {}));
    streams->on_tick(now += options.retry_ms);
    ASSERT_EQ(attachment(), first + 1);
    tell(wire::StreamNews{kSet, 0, first + 1, {}, {}});
    streams->on_tick(now += options.give_up_ms);
    EXPECT_THAT(events.take(), ElementsAre("home lost 1"));
}

TEST_F(StreamsTest, TriesAgainWhileNobodyAnswers) {
    open();
    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    const auto first = attachment();
    now += options.retry_ms;
    streams->on_tick(now);
    EXPECT_EQ(attachment(), first + 1);
    tell(wire::Welcome{kSet, 0, first, 0});
    EXPECT_EQ(sent.size(), 2U) << "the first try was answered too late";
}

TEST_F(StreamsTest, ACommandSaysHowManyHadNoAnswerWhenItCame) {
    open();
    submit(1);
    submit(2);
    streams->flush();
    const auto attached = sent_frame<wire::Commands>(0).attachment;
    tell(news(attached, 11, {1}));
    submit(3);
    streams->flush();
    sent.clear();
    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    const auto attach = sent_frame<wire::AttachStream>(0);
    tell(wire::Welcome{kSet, 0, attach.attachment, 1});
    const auto commands = sent_frame<wire::Commands>(1);
    std::vector<std::uint64_t> behind;
    ByteReader in(commands.frames);
    std::string_view command;
    while (next_frame(in, command)) {
        ByteReader fields(command);
        CommandHeader header;
        ASSERT_TRUE(decode_header(fields, header));
        behind.push_back(header.behind);
    }
    EXPECT_THAT(behind, ElementsAre(1, 1)) << "as when they came, not when they are sent again";
}

TEST_F(StreamsTest, WhoHeardThatThereIsNoRoomIsToldWhenThereIs) {
    open();
    EXPECT_TRUE(submit(1));
    EXPECT_TRUE(submit(2));
    EXPECT_TRUE(submit(3));
    EXPECT_FALSE(submit(4));
    EXPECT_FALSE(streams->has_room(kSet));
    streams->flush();
    // Room comes back before the turn ends and anybody asks again.
    tell(news(sent_frame<wire::Commands>(0).attachment, 11, {1}));
    EXPECT_THAT(events.take(), ElementsAre("result 1 0", "room"));
    EXPECT_TRUE(streams->has_room(kSet));
}

TEST_F(StreamsTest, ASetNobodySpeaksForIsGivenUpAndAnotherStreamOpened) {
    open();
    submit(1);
    streams->flush();
    const auto old = sent_frame<wire::Commands>(0).attachment;
    now += options.give_up_ms - 1;
    streams->on_tick(now);
    EXPECT_THAT(events.take(), IsEmpty());
    now += 1;
    streams->on_tick(now);
    EXPECT_THAT(events.take(), ElementsAre("home lost 1", "lost 1"));
    const auto open = sent_frame<wire::OpenStream>(sent.size() - 1);
    EXPECT_GT(open.attachment, old) << "the core tells the new stream from the old one by it";
    tell(wire::StreamOpened{kSet, 0, open.attachment, 8, Index(20)});
    EXPECT_TRUE(streams->available(kSet));
}

TEST_F(StreamsTest, UnavailableAfterTwoSecondsWithoutALeader) {
    open();
    tell(LeaderOfSet{kSet, NodeId{}, Term(1)});
    now += options.unavailable_ms - 1;
    streams->on_tick(now);
    EXPECT_TRUE(streams->available(kSet));
    now += 1;
    streams->on_tick(now);
    EXPECT_FALSE(streams->available(kSet));
    EXPECT_FALSE(streams->all_available());
}

TEST_F(StreamsTest, ADeadOrGappedStreamIsLostAndAnotherAskedFor) {
    for (const auto reason :
         {wire::StreamRefused::Reason::kGap, wire::StreamRefused::Reason::kDead}) {
        make();
        open();
        submit(1);
        streams->flush();
        tell(LeaderOfSet{kSet, kSecond, Term(2)});
        tell(wire::StreamRefused{kSet, 0, attachment(), reason, NodeId{}});
        EXPECT_THAT(events.take(), ElementsAre("home lost 1", "lost 1"));
        EXPECT_TRUE(std::holds_alternative<wire::OpenStream>(sent.back().frame));
    }
}

// Its leader has more for it than a link can take.
TEST_F(StreamsTest, AStreamThatIsGivenUpWhileItIsOpenIsLostOnce) {
    submit(1);
    open_in_place();
    const wire::Attachment old = sent_frame<wire::Commands>(0).attachment;
    tell(wire::StreamRefused{kSet, 0, old, wire::StreamRefused::Reason::kGap, NodeId{}});
    EXPECT_THAT(events.take(), ElementsAre("home lost 1", "lost 1"));
    ASSERT_TRUE(std::holds_alternative<wire::OpenStream>(sent.back().frame));
    tell(news(old, 12, {1}));
    tell(wire::StreamRefused{kSet, 0, old, wire::StreamRefused::Reason::kGap, NodeId{}});
    EXPECT_THAT(events.take(), IsEmpty());
    EXPECT_EQ(streams->streams_lost(), 1U);
}

TEST_F(StreamsTest, QoS0IsDroppedWithACountWhileNobodyLeads) {
    Publish publish;
    publish.topic = "a/b";
    publish.qos = 0;
    EXPECT_TRUE(streams->submit_unlogged("a/b", publish));
    EXPECT_EQ(streams->unlogged_dropped(), 1U);
    open();
    EXPECT_TRUE(streams->submit_unlogged("a/b", publish));
    streams->flush();
    EXPECT_FALSE(sent_frame<wire::Commands>(0).unlogged.empty());
    EXPECT_EQ(streams->unlogged_dropped(), 1U);
}

TEST_F(StreamsTest, QoS0ThatTakesLongGetsASmallerWindow) {
    options.window_bytes = 64U << 10;
    make();
    open();
    Publish publish;
    publish.topic = "a/b";
    publish.qos = 0;
    const std::string body(1000, 'x');
    publish.body = body;
    wire::Attachment attached;
    // Publishes what the window takes, and gets it credited after so long. How much it was.
    const auto round = [&](MonoMs took) {
        sent.clear();
        while (streams->submit_unlogged("a/b", publish)) {
        }
        streams->flush();
        const auto commands = sent_frame<wire::Commands>(0);
        attached = commands.attachment;
        const std::size_t bytes = commands.unlogged.size();
        now += took;
        for (const std::size_t part : {bytes / 2, bytes - bytes / 2}) {
            auto outputs = std::make_shared<StreamOutputs>();
            outputs->stream = 7;
            outputs->unlogged_bytes_done = part;
            tell(LocalNotifications{kSet, attached, Index(11), outputs});
        }
        return bytes >> 10;
    };
    EXPECT_EQ(round(150), 64U);
    EXPECT_EQ(round(300), 64U);
    EXPECT_EQ(round(300), 32U);
    EXPECT_EQ(round(150), 16U) << "neither fast nor slow";
    EXPECT_EQ(round(300), 16U);
    EXPECT_EQ(round(300), 8U);
    EXPECT_EQ(round(300), 4U);
    EXPECT_EQ(round(10), 4U) << "never less";
    EXPECT_EQ(round(10), 8U);
    EXPECT_EQ(round(10), 16U);
    EXPECT_EQ(round(10), 32U);
    EXPECT_EQ(round(10), 64U);
    EXPECT_EQ(round(10), 64U);
}

TEST_F(StreamsTest, ASubscribeThatOtherSetsMustLearnOfIsAnsweredWhenItSettles) {
    open();
    std::string subscribe;
    encode(CommandHeader{}, Subscribe{}, subscribe);
    streams->submit("a/b", subscribe, CommandTag{1, 1, 1});
    submit(2);
    streams->flush();
    const auto attached = sent_frame<wire::Commands>(0).attachment;
    auto outputs = std::make_shared<StreamOutputs>();
    outputs->stream = 7;
    outputs->results = {CommandResult{1, ResultCode::kLater, {}}, CommandResult{2, {}, {}}};
    tell(LocalNotifications{kSet, attached, Index(11), outputs});
    EXPECT_THAT(events.take(), ElementsAre("result 2 0"));
    auto later = std::make_shared<StreamOutputs>();
    later->stream = 7;
    later->settled = {Settled{5, 1, 1, "\x01"}};
    tell(LocalNotifications{kSet, attached, Index(12), later});
    tell(LocalNotifications{kSet, attached, Index(13), later});
    EXPECT_THAT(events.take(), ElementsAre("result 1 0"));
}

// Else the session gets again what its client has acknowledged, at each of its connections.
TEST_F(StreamsTest, WhatWasAcknowledgedIsInFrontOfWhatEndsTheOwnership) {
    open();
    const auto submit_command = [this](const auto& command) {
        std::string bytes;
        encode(CommandHeader{}, command, bytes);
        streams->submit("a/b", bytes, CommandTag{1, 1, 1});
    };
    streams->acknowledge("a/b", AckRange{5, 1, 1}, false);
    submit(1);
    streams->flush();
    EXPECT_THAT(kinds(0), ElementsAre(CommandKind::kPublish)) << "many go together";
    submit_command(Close{5, CloseReason::kNormal, {}});
    streams->acknowledge("a/b", AckRange{6, 1, 1}, false);
    Open next;
    next.client_id = "a/b";
    submit_command(next);
    next.client_id = "a/c";
    submit_command(next);
    streams->flush();
    EXPECT_THAT(kinds(1), ElementsAre(CommandKind::kAck, CommandKind::kClose, CommandKind::kAck,
                                      CommandKind::kOpen, CommandKind::kOpen));
}

TEST_F(StreamsTest, QoS0SaysWhatItComesBefore) {
    open();
    submit(1);
    submit(2);
    submit_unlogged();
    submit(3);
    streams->flush();
    EXPECT_THAT(numbers(0), ElementsAre(1, 2, 3));
    EXPECT_THAT(places(0), ElementsAre(3));
}

TEST_F(StreamsTest, QoS0GoesWithTheCommandsItStandsBetween) {
    options.window_bytes = 64U << 20;
    make();
    open();
    submit_unlogged();
    submit(1, 1U << 20);  // fills a frame
    submit_unlogged();
    submit(2);
    submit_unlogged();
    streams->flush();
    ASSERT_EQ(sent.size(), 2U);
    EXPECT_THAT(numbers(0), ElementsAre(1));
    EXPECT_THAT(places(0), ElementsAre(1, 2));
    EXPECT_THAT(numbers(1), ElementsAre(2));
    EXPECT_THAT(places(1), ElementsAre(3));
}

TEST_F(StreamsTest, QoS0KeepsItsPlaceWhenACommandBeforeItIsWithdrawn) {
    open();
    submit(1);
    submit_unlogged();
    submit(2);
    EXPECT_TRUE(streams->withdraw("a/b", CommandTag{1, 1, 1}));
    EXPECT_FALSE(streams->withdraw("a/b", CommandTag{1, 1, 1}));
    streams->flush();
    EXPECT_THAT(kinds(0), ElementsAre(CommandKind::kRefused, CommandKind::kPublish));
    EXPECT_THAT(places(0), ElementsAre(2));
    tell(news(sent_frame<wire::Commands>(0).attachment, 11, {1, 2}));
    EXPECT_THAT(events.take(), ElementsAre("result 2 0")) << "nobody waits for the first";
}

// The client is connected, and what it does next waits for a will that is on its way.
TEST_F(StreamsTest, AnOpenThatIsSettledLaterHasTwoResults) {
    open();
    std::string command;
    encode(CommandHeader{}, Open{}, command);
    streams->submit("a/b", command, CommandTag{1, 1, 1});
    streams->flush();
    const auto attached = sent_frame<wire::Commands>(0).attachment;
    auto outputs = std::make_shared<StreamOutputs>();
    outputs->stream = 7;
    outputs->results = {CommandResult{1, ResultCode::kLater, {}}};
    tell(LocalNotifications{kSet, attached, Index(11), outputs});
    EXPECT_THAT(events.take(), ElementsAre("result 1 9"));
    auto later = std::make_shared<StreamOutputs>();
    later->stream = 7;
    later->settled = {Settled{5, 1, 1, "answer"}};
    tell(LocalNotifications{kSet, attached, Index(12), later});
    EXPECT_THAT(events.take(), ElementsAre("result 1 0"));
}

// Whoever gave up on it hears that it was performed, and can end what it began.
TEST_F(StreamsTest, AnOpenThatWasWithdrawnTooLateHasTwoResultsAsWell) {
    open();
    std::string command;
    encode(CommandHeader{}, Open{}, command);
    streams->submit("a/b", command, CommandTag{1, 1, 1});
    streams->flush();
    const auto attached = sent_frame<wire::Commands>(0).attachment;
    EXPECT_FALSE(streams->withdraw("a/b", CommandTag{1, 1, 1}));
    auto outputs = std::make_shared<StreamOutputs>();
    outputs->stream = 7;
    outputs->results = {CommandResult{1, ResultCode::kLater, {}}};
    tell(LocalNotifications{kSet, attached, Index(11), outputs});
    EXPECT_THAT(events.take(), ElementsAre("result 1 9"));
}

// Its connection was gone when the others knew.
TEST_F(StreamsTest, ASubscribeThatNeverSettlesIsLostOnce) {
    open();
    submit(1);
    streams->flush();
    const auto attached = sent_frame<wire::Commands>(0).attachment;
    auto outputs = std::make_shared<StreamOutputs>();
    outputs->stream = 7;
    outputs->results = {CommandResult{1, ResultCode::kLater, {}}};
    tell(LocalNotifications{kSet, attached, Index(11), outputs});
    const auto pass_s = [&](int seconds) {
        for (int i = 0; i < seconds; ++i) {
            now += 1'000;
            tell(LocalNotifications{kSet, attached, Index(11), nullptr});
            streams->on_tick(now);
        }
    };
    pass_s(9);
    auto still = std::make_shared<StreamOutputs>();
    still->stream = 7;
    still->settled = {Settled{5, 1, 1, std::string(kStillWaiting)}};
    tell(LocalNotifications{kSet, attached, Index(12), still});
    pass_s(10);
    EXPECT_THAT(events.take(), IsEmpty());
    pass_s(1);
    EXPECT_THAT(events.take(), ElementsAre("lost 1"));
    auto later = std::make_shared<StreamOutputs>();
    later->stream = 7;
    later->settled = {Settled{5, 1, 1, "\x01"}};
    tell(LocalNotifications{kSet, attached, Index(13), later});
    pass_s(20);
    EXPECT_THAT(events.take(), IsEmpty());
}

// --- records -----------------------------------------------------------------------------------

class RecordReadsTest : public StreamsTest {
protected:
    RecordReadsTest() {
        streams->watch([this](GroupId set, const std::vector<std::string>& keys) {
            std::string line = "changed " + std::to_string(set.value());
            for (const std::string& key : keys) {
                line += " " + key;
            }
            events.log.push_back(line);
        });
    }
    void find(const std::string& key) {
        streams->find(key, [this, key](const RecordsFound* found) {
            events.log.push_back(key + (found == nullptr         ? " unknown"
                                        : found->records.empty() ? " none"
                                                                 : " " + found->records[0].value));
        });
    }
    void answer_attached(wire::Attachment at, std::uint64_t question, std::uint64_t index,
                         const std::string& value) {
        tell(wire::RecordsRead{kSet, 0, at, question,
                               RecordsFound{Index(index), false, {{"p/d", 1, value}}}});
    }
    wire::Attachment open_attached() {
        tell(LeaderOfSet{kSet, kFirst, Term(1)});
        const wire::Attachment at = attachment();
        tell(wire::StreamOpened{kSet, 0, at, 7, Index(10)});
        sent.clear();
        return at;
    }
};

TEST_F(RecordReadsTest, AQuestionIsAnswered) {
    const wire::Attachment at = open_attached();
    EXPECT_THAT(events.take(), ElementsAre("changed 1")) << "what was before is not known";
    find("p/d");
    const auto asked = sent_frame<wire::ReadRecords>(0);
    EXPECT_EQ(asked.query.key, "p/d");
    EXPECT_THAT(events.take(), IsEmpty());
    answer_attached(at, asked.question, 10, "one");
    EXPECT_THAT(events.take(), ElementsAre("p/d one"));
    answer_attached(at, asked.question, 10, "one");
    EXPECT_THAT(events.take(), IsEmpty()) << "once";
}

TEST_F(RecordReadsTest, AQuestionWaitsForALeaderAndIsAskedOfTheNext) {
    find("p/d");
    EXPECT_THAT(sent, IsEmpty());
    open_in_place();
    ASSERT_EQ(sent.size(), 1U);
    const std::uint64_t question = sent_frame<wire::ReadRecords>(0).question;
    events.log.clear();
    tell(LeaderOfSet{kSet, kSecond, Term(2)});
    const wire::Attachment at = attachment();
    answer_attached(at - 1, question, 12, "of the first leader");
    EXPECT_THAT(events.take(), IsEmpty());
    sent.clear();
    tell(wire::Welcome{kSet, 0, at, 0});
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(sent[0].to, kSecond);
    EXPECT_EQ(sent_frame<wire::ReadRecords>(0).question, question);
    EXPECT_THAT(events.take(), ElementsAre("changed 1"));
    answer_attached(at, question, 12, "one");
    EXPECT_THAT(events.take(), ElementsAre("p/d one"));
}

TEST_F(RecordReadsTest, AnAnswerFromBeforeAKnownChangeIsAskedAgain) {
    const wire::Attachment at = open_attached();
    find("p/d");
    const std::uint64_t question = sent_frame<wire::ReadRecords>(0).question;
    events.log.clear();
    tell(wire::RecordsChanged{kSet, Index(20), {"p/d"}});
    EXPECT_THAT(events.take(), ElementsAre("changed 1 p/d"));
    answer_attached(at, question, 19, "old");
    EXPECT_THAT(events.take(), IsEmpty());
    ASSERT_EQ(sent.size(), 2U);
    EXPECT_EQ(sent_frame<wire::ReadRecords>(1).question, question);
    answer_attached(at, question, 20, "new");
    EXPECT_THAT(events.take(), ElementsAre("p/d new"));
}

TEST_F(RecordReadsTest, AQuestionNobodyAnswersEnds) {
    find("p/d");
    now += RecordReads::kWaitMs - 1;
    streams->on_tick(now);
    EXPECT_THAT(events.take(), IsEmpty());
    now += 1;
    streams->on_tick(now);
    EXPECT_THAT(events.take(), ElementsAre("p/d unknown"));
}

// Ticks only when it has asked for that, as a loop's timer does.
class SleepingStreams final : public Streams {
public:
    using Streams::Streams;
    void run_until(MonoMs end) {
        for (; tick_at <= end; ++ticks) {
            time = tick_at;
            tick_at = time + on_tick(time);
        }
        time = end;
    }
    void tell(ToLoop message) {
        std::vector<ToLoop> one;
        one.push_back(std::move(message));
        take(one, time);
    }
    MonoMs time = 1'000;
    MonoMs tick_at = time + kTickMs;
    int ticks = 0;

private:
    MonoMs wake() override {
        tick_at = time + kTickMs;
        return time;
    }
};

class SleepTest : public StreamsTest {
protected:
    SleepTest() {
        sleeper.tell(LeaderOfSet{kSet, kFirst, Term(1)});
        attached = attachment();
        sleeper.tell(wire::StreamOpened{kSet, 0, attached, 7, Index(10)});
        sleeper.run_until(2'000);
        sent.clear();
    }
    SleepingStreams sleeper{options, events, [this](const FrameFromLoop& one) { sent.push_back(one); },
                            1'000};
    wire::Attachment attached = 0;
};

TEST_F(SleepTest, BeatsCostFewTicksAndSilenceEndsTheStreamInTime) {
    for (MonoMs at = 2'500; at <= 62'000; at += 500) {
        sleeper.run_until(at);
        sleeper.tell(LocalNotifications{kSet, attached, Index(10), nullptr});
    }
    EXPECT_LT(sleeper.ticks, 20);
    sleeper.run_until(66'999);
    EXPECT_EQ(sleeper.streams_lost(), 0U);
    sleeper.run_until(67'000);
    EXPECT_EQ(sleeper.streams_lost(), 1U);
}

TEST_F(SleepTest, WhatComesBehindTheLastFlushGoesWithTheNextTick) {
    sleeper.acknowledge("a/b", AckRange{}, false);
    sleeper.run_until(2'000 + Streams::kTickMs);
    EXPECT_EQ(sent.size(), 1U);
}

TEST_F(SleepTest, AQuestionHasItsWholeTime) {
    bool ended = false;
    sleeper.find("p/d", [&ended](const RecordsFound*) { ended = true; });
    sleeper.run_until(2'000 + RecordReads::kWaitMs - 1);
    EXPECT_FALSE(ended);
    sleeper.run_until(2'000 + RecordReads::kWaitMs);
    EXPECT_TRUE(ended);
}

TEST_F(SleepTest, ARefusedAttachmentIsTriedAgain) {
    sleeper.tell(
        wire::StreamRefused{kSet, 0, attached, wire::StreamRefused::Reason::kNotLeader, {}});
    sleeper.run_until(2'000 + options.retry_ms);
    EXPECT_EQ(sent.size(), 1U);
}

TEST_F(RecordReadsTest, QuestionsAreBounded) {
    for (std::size_t i = 0; i < Records::kRecordReadsMax; ++i) {
        find("k" + std::to_string(i));
    }
    find("more");
    EXPECT_THAT(events.take(), IsEmpty()) << "never from within";
    streams->on_tick(now);
    EXPECT_THAT(events.take(), ElementsAre("more unknown"));
}

// One OPEN fills the window. Each connection has the slot of its epoch.
class PacedStreams : public StreamsTest {
protected:
    PacedStreams() {
        options.window_commands = 100;
        options.pacer.window_min = options.pacer.window_max = 1;
        make();
        tell(LeaderOfSet{kSet, kFirst, Term(1)});
        attached = attachment();
        tell(wire::StreamOpened{kSet, 0, attached, 7, Index(10)});
        give(1, Open{});
        went();
    }
    template <typename Command>
    void give(std::uint32_t slot, const Command& command) {
        std::string bytes;
        encode(CommandHeader{}, command, bytes);
        streams->submit_to(kSet, bytes, CommandTag{slot, 1, slot});
    }
    void lose(std::uint32_t slot) { give(slot, Close{slot, CloseReason::kLost, std::nullopt}); }
    std::vector<CommandKind> went() {
        sent.clear();
        streams->flush();
        return sent.empty() ? std::vector<CommandKind>{} : kinds(0);
    }
    std::vector<CommandKind> answer(std::uint64_t seq) {
        tell(news(attached, 10 + seq, {seq}));
        return went();
    }

    wire::Attachment attached = 0;
};

TEST_F(PacedStreams, OthersPassAndTheKindsTakeTurns) {
    lose(2);
    lose(3);
    give(4, Open{});
    give(5, Close{5, CloseReason::kNormal, std::nullopt});
    give(6, Publish{});
    EXPECT_THAT(went(), ElementsAre(CommandKind::kClose, CommandKind::kPublish));
    EXPECT_THAT(answer(1), ElementsAre(CommandKind::kClose));
    EXPECT_THAT(answer(2), IsEmpty());
    EXPECT_THAT(answer(3), IsEmpty());
    streams->acknowledge("c", AckRange{9, 1, 1}, false);
    EXPECT_THAT(answer(4), ElementsAre(CommandKind::kAck, CommandKind::kOpen));
    streams->end_pacing();
    EXPECT_THAT(went(), ElementsAre(CommandKind::kClose));
}

TEST_F(PacedStreams, NothingPassesTheSubscribeOfItsOwnConnection) {
    for (const std::uint32_t slot : {2U, 3U, 4U, 5U}) {
        give(slot, Subscribe{slot, {}});
    }
    give(3, Publish{});
    EXPECT_THAT(went(), ElementsAre(CommandKind::kSubscribe, CommandKind::kPublish));
    lose(4);
    EXPECT_THAT(went(), ElementsAre(CommandKind::kSubscribe));
    Publish unlogged;
    unlogged.epoch = 5;
    streams->submit_unlogged("a/b", unlogged);
    EXPECT_THAT(went(), ElementsAre(CommandKind::kSubscribe));
    EXPECT_THAT(places(0), ElementsAre(6));
    EXPECT_EQ(streams->pacing().subscribes, 1U);
}

TEST_F(PacedStreams, WhatIsWithdrawnOrLostWasNeverSentAndFreesItsPlace) {
    for (std::uint32_t slot = 2; slot <= 6; ++slot) {
        EXPECT_FALSE(streams->pacing().crowded);
        give(slot, Open{});
    }
    EXPECT_TRUE(streams->pacing().crowded);
    EXPECT_TRUE(streams->withdraw("c", CommandTag{2, 1, 2}));
    EXPECT_THAT(went(), IsEmpty());
    EXPECT_FALSE(streams->withdraw("c", CommandTag{1, 1, 1}));
    EXPECT_TRUE(streams->withdraw("c", CommandTag{3, 1, 3}));
    EXPECT_THAT(went(), ElementsAre(CommandKind::kOpen));
    streams->give_up_silent(now + options.give_up_ms);
    EXPECT_THAT(events.take(),
                ElementsAre("home lost 1", "lost 1", "lost 4", "never sent 5", "never sent 6"));
    give(7, Open{});
    EXPECT_EQ(streams->pacing().opens, 0U);
}

}  // namespace
}  // namespace causeway::node
