// A gateway loop's side of a split and of a spread prefix: its streams, and the turns of its
// sessions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/client/streams.h"
#include "core/message/peer.h"
#include "core/message/run.h"
#include "core/message/split.h"
#include "test/gateway/devices/session/device.h"

namespace causeway::node::division_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using Kind = CommandKind;

constexpr GroupId kParent{1};
constexpr GroupId kChild{3};
constexpr GroupId kNext{4};  // the parent's second child
constexpr NodeId kLeader{1};
constexpr StreamId kStream = 7;

SlotMap layout_of(const std::vector<GroupId>& children) {
    SlotMap slots = SlotMap::even(kParent, 1);
    for (const GroupId child : children) {
        slots.divide(kParent, child);
    }
    return slots;
}

// A topic or client id that the set owns after both splits.
std::string key_in(GroupId set) {
    std::string key = "k";
    while (layout_of({kChild, kNext}).set_of(key) != set) {
        key += "k";
    }
    return key;
}

template <typename Command>
std::string bytes_of(const Command& command) {
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    return bytes;
}

class Division : public testing::Test, public SubmitterEvents {
protected:
    // What a set was sent. A run counts as its publishes.
    struct Seen {
        wire::Attachment attachment = 0;
        std::optional<wire::AttachStream> attach{};
        std::vector<CommandHeader> commands{};
        std::vector<std::uint64_t> unlogged{};
        std::vector<std::uint64_t> questions{};
        std::vector<std::string> bodies{};  // of publishes, perhaps with " at home"
    };

    static StreamsOptions options() {
        StreamsOptions all;
        all.sets = {kParent};
        all.slots = layout_of({});
        all.pacer.window_min = 1;
        return all;
    }
    void on_result(const CommandTag& tag, ResultCode, std::string_view detail) override {
        results.push_back(tag.token);
        details += detail;
    }
    void on_result_lost(const CommandTag& tag, bool) override { lost.push_back(tag.token); }
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override {}
    void on_home_lost(GroupId) override {}
    void on_split(GroupId, GroupId child) override { children.push_back(child); }

    void note(GroupId set, const Publish& one) {
        seen[set].bodies.push_back(std::string(one.body) + (one.at_home ? " at home" : ""));
    }
    void note_if_publish(GroupId set, std::string_view command) {
        ByteReader fields(command);
        CommandHeader header;
        if (Publish one;
            decode_header(fields, header) && header.kind == Kind::kPublish && decode(fields, one)) {
            note(set, one);
        }
    }
    void note(const wire::Commands& frame) {
        std::string_view command;
        for (ByteReader in(frame.frames); next_frame(in, command);) {
            ByteReader fields(command);
            CommandHeader header;
            ASSERT_TRUE(decode_header(fields, header));
            if (PublishRun run; header.kind == Kind::kRun && decode(fields, run)) {
                for (RunReader reader(header, run); reader.next();) {
                    EXPECT_EQ(streams.home(reader.publish().key()), frame.set);
                    note(frame.set, reader.publish());
                    seen[frame.set].commands.push_back(reader.header());
                }
            } else {
                seen[frame.set].commands.push_back(header);
                note_if_publish(frame.set, command);
            }
        }
        for (ByteReader in(frame.unlogged); next_frame(in, command);) {
            seen[frame.set].unlogged.push_back(number_of(command));
            note_if_publish(frame.set, command);
        }
    }
    void note(const wire::Frame& frame) {
        if (const auto* hello = std::get_if<wire::OpenStream>(&frame)) {
            seen[hello->set].attachment = hello->attachment;
        } else if (const auto* attach = std::get_if<wire::AttachStream>(&frame)) {
            seen[attach->set].attachment = attach->attachment;
            seen[attach->set].attach = *attach;
        } else if (const auto* asked = std::get_if<wire::ReadRecords>(&frame)) {
            seen[asked->set].questions.push_back(asked->question);
        } else {
            note(std::get<wire::Commands>(frame));
        }
    }
    void tell(ToLoop message) {
        std::vector<ToLoop> one;
        one.push_back(std::move(message));
        streams.take(one, now);
        streams.flush();
    }
    void news(GroupId set, const StreamOutputs& outputs) {
        tell(wire::StreamNews{set, 0, seen[set].attachment, Index(20), outputs});
    }
    void open(GroupId set = kParent, std::uint64_t applied = 0, const std::string& layout = {}) {
        tell(LeaderOfSet{set, kLeader, Term(1)});
        tell(wire::StreamOpened{set, 0, seen[set].attachment, kStream, Index(9), applied, layout});
    }
    void welcome(GroupId set, std::uint64_t applied) {
        tell(wire::Welcome{set, 0, seen[set].attachment, applied});
    }
    // The child's leader is heard of first.
    void split(GroupId child = kChild, std::uint64_t position = kSplitLeap) {
        std::vector<ToLoop> early{LeaderOfSet{child, kLeader, Term(1)}};
        streams.take(early, now);
        seen[kParent].commands.clear();
        StreamOutputs outputs;
        outputs.child = child;
        news(kParent, outputs);
        welcome(child, position);
    }
    // Answers all that the set was sent, and returns its kinds.
    std::vector<Kind> perform(GroupId set, ResultCode code = ResultCode::kOk) {
        streams.flush();
        std::vector<Kind> kinds;
        StreamOutputs outputs;
        for (const CommandHeader& header : std::exchange(seen[set].commands, {})) {
            kinds.push_back(header.kind);
            outputs.results.push_back({header.seq, code, {}});
        }
        news(set, outputs);
        return kinds;
    }
    void settle(GroupId set, std::uint64_t seq) {
        StreamOutputs outputs;
        outputs.settled.push_back({0, 0, seq, {}});
        news(set, outputs);
    }
    void pass_barriers() {
        EXPECT_THAT(seen[kChild].commands, IsEmpty());
        const std::uint64_t seq = seen[kParent].commands.at(0).seq;
        EXPECT_THAT(perform(kParent, ResultCode::kLater), ElementsAre(Kind::kBarrier));
        EXPECT_THAT(seen[kChild].commands, IsEmpty());
        settle(kParent, seq);
        EXPECT_THAT(perform(kChild), ElementsAre(Kind::kBarrier));
    }
    template <typename Command>
    CommandTag submit(std::string_view key, const Command& command, std::uint32_t connection = 1) {
        const CommandTag tag{connection, 1, ++tokens};
        streams.submit(key, bytes_of(command), tag);
        return tag;
    }
    // Of a client that stays.
    [[nodiscard]] Publish message(std::string_view topic, std::uint8_t qos = 1) const {
        Publish one;
        one.epoch = 5;
        one.client_id = stays;
        one.topic = topic;
        one.qos = qos;
        return one;
    }
    void publish(std::string_view topic) { submit(topic, message(topic)); }
    CommandTag connect(std::string_view client_id, std::uint32_t connection) {
        Open command;
        command.client_id = client_id;
        return submit(client_id, command, connection);
    }
    void subscribe(std::string_view client_id) { submit(client_id, Subscribe{5, {{"#"}}}); }

    const std::string stays = key_in(kParent);
    const std::string moves = key_in(kChild);
    const std::string moves_next = key_in(kNext);
    MonoMs now = 1'000;
    std::uint64_t tokens = 0;
    std::map<GroupId, Seen> seen;
    std::vector<std::uint64_t> results;
    std::vector<std::uint64_t> lost;
    std::string details;
    std::vector<GroupId> children;
    Streams streams{options(), *this, [this](const FrameFromLoop& one) { note(one.frame); }, now};
};

TEST_F(Division, CommandsFollowTheirSlotsAndAcknowledgementsGoToBoth) {
    open();
    publish(moves);
    publish(stays);
    streams.submit_to(kParent, bytes_of(RecordDelete{moves}), {2, 1, 9});
    streams.flush();
    streams.acknowledge(moves, {6, 1, 1}, false);
    split();
    EXPECT_THAT(children, ElementsAre(kChild));
    EXPECT_THAT(streams.sets(), ElementsAre(kParent, kChild));
    EXPECT_FALSE(seen[kParent].attach);
    EXPECT_EQ(seen[kChild].attach.value().stream, kStream);
    EXPECT_EQ(seen[kChild].attach.value().received, Index());
    StreamOutputs repeats;
    repeats.results.push_back({1, ResultCode::kOk, {}});
    news(kParent, repeats);
    EXPECT_THAT(results, IsEmpty());
    EXPECT_THAT(perform(kParent),
                ElementsAre(Kind::kPublish, Kind::kRecordDelete, Kind::kAck, Kind::kCrossed));
    EXPECT_THAT(perform(kChild), ElementsAre(Kind::kPublish, Kind::kAck, Kind::kCrossed));
    EXPECT_THAT(results, ElementsAre(2, 9, 1));
}

TEST_F(Division, TheRestOfARunIsCutByTopicAndStaysBehindItsRefusal) {
    open();
    publish(stays);
    perform(kParent);
    PublishRun run;
    run.topic = moves;
    std::string bytes = bytes_of(run);
    std::uint16_t packet_id = 0;
    for (const std::string& topic : std::vector<std::string>{"", "", stays, "", moves}) {
        append_run_message({topic, "x", 0, ++packet_id}, bytes);
    }
    streams.submit_to(kParent, bytes, {1, 1, 9});
    streams.flush();
    seen[kParent].commands.resize(1);
    perform(kParent, ResultCode::kQuotaExceeded);
    split(kChild, kSplitLeap + 2);
    for (const GroupId set : {kChild, kParent}) {
        for (const std::size_t at : {0U, 1U}) {
            const CommandHeader& header = seen[set].commands.at(at);
            EXPECT_EQ(header.seq, kSplitLeap + 3 + at);
            EXPECT_EQ(header.seq - header.behind, kSplitLeap + 2);
        }
        perform(set);
    }
    EXPECT_EQ(details, std::string("\1\0\2\0\5\0\3\0\4\0", 10));
}

TEST_F(Division, WhatIsPacedWithdrawnOrAnsweredLateMovesToo) {
    open();
    subscribe(moves);
    perform(kParent, ResultCode::kLater);
    const CommandTag gone = connect(moves, 2);
    streams.flush();
    EXPECT_FALSE(streams.withdraw(moves, gone));
    for (const std::uint32_t connection : {3U, 4U, 5U}) {
        connect(moves, connection);
    }
    split(kChild, kSplitLeap + 1);
    settle(kChild, 1);
    EXPECT_THAT(perform(kChild),
                ElementsAre(Kind::kRefused, Kind::kOpen, Kind::kOpen, Kind::kCrossed));
    EXPECT_THAT(perform(kChild), ElementsAre(Kind::kOpen));
    EXPECT_THAT(results, ElementsAre(1, 2, 3, 4, 5));
}

TEST_F(Division, UnsentQos0KeepsItsPlaceOrIsCountedAsDropped) {
    open();
    Publish own = message(moves, 0);
    own.client_id = moves;
    publish(stays);
    publish(moves);
    streams.submit_unlogged(moves, own);
    streams.submit_unlogged(moves, message(moves, 0));
    publish(moves);
    split();
    EXPECT_THAT(seen[kChild].unlogged, ElementsAre(kSplitLeap + 2));
    EXPECT_THAT(seen[kParent].unlogged, IsEmpty());
    EXPECT_EQ(streams.unlogged_dropped(), 1U);
}

TEST_F(Division, ALoopSleepsThroughTwoSplits) {
    open();
    tell(PeerLinkReset{kLeader});
    publish(stays);
    publish(moves_next);
    int answers = 0;
    streams.find(moves_next, [&](RecordsFound*) { ++answers; });
    const auto read_at = [&](GroupId set) {
        tell(wire::RecordsRead{set, 0, seen[set].attachment, seen[set].questions.back(), {}});
    };
    welcome(kParent, 2 * kSplitLeap);
    read_at(kParent);
    split();
    read_at(kParent);
    split(kNext, 2 * kSplitLeap);
    read_at(kParent);
    EXPECT_EQ(answers, 0) << "the parent has only a ghost";
    read_at(kNext);
    EXPECT_EQ(answers, 1);
    for (const GroupId set : {kParent, kNext}) {
        EXPECT_EQ(seen[set].commands.at(0).seq, 2 * kSplitLeap + 1);
        EXPECT_THAT(perform(set), ElementsAre(Kind::kPublish, Kind::kCrossed));
    }
}

TEST_F(Division, ANewStreamLearnsOfItsOwnSetsSlotsAlone) {
    tell(SlotMapUpdate{std::make_shared<SlotMap>(layout_of({kChild}))});
    publish(stays);
    publish(moves_next);
    SlotMap newer = layout_of({kChild, kNext});
    newer.divide(kChild, GroupId(5));
    open(kParent, kSplitLeap, bytes_of(SetLayout{kParent, newer}));
    tell(SlotMapUpdate{std::make_shared<SlotMap>(layout_of({}))});
    EXPECT_THAT(streams.sets(), ElementsAre(kParent, kChild, kNext));
    EXPECT_EQ(seen[kParent].commands.at(0).seq, kSplitLeap + 1);
    EXPECT_THAT(perform(kParent), ElementsAre(Kind::kPublish, Kind::kCrossed));
    open(kNext);
    EXPECT_EQ(seen[kNext].commands.at(0).seq, 1U);
    EXPECT_THAT(perform(kNext), ElementsAre(Kind::kPublish));
}

TEST_F(Division, TheControlGroupsWordCountsOnlyOnceTheStreamIsLost) {
    open();
    tell(SlotMapUpdate{std::make_shared<SlotMap>(layout_of({kChild}))});
    EXPECT_EQ(streams.home(moves), kParent);
    streams.on_tick(now += 5'000);
    EXPECT_EQ(streams.home(moves), kChild);
    open();
    split();
    EXPECT_EQ(streams.home(moves_next), kParent) << "it is the same split";
    EXPECT_EQ(seen[kParent].commands.at(0).seq, kSplitLeap + 1);
}

TEST_F(Division, APublishWaitsForItsSubscribeAndOthersDoNot) {
    open();
    subscribe(stays);
    publish(moves);
    submit(moves, Release{}, 2);
    split();
    EXPECT_THAT(perform(kChild), ElementsAre(Kind::kRelease));
    EXPECT_THAT(perform(kParent), ElementsAre(Kind::kSubscribe));
    pass_barriers();
    EXPECT_THAT(perform(kChild), ElementsAre(Kind::kPublish, Kind::kCrossed));
    EXPECT_THAT(results, ElementsAre(3, 1, 2));
}

TEST_F(Division, Qos1AndQos2OfOneTopicTakeTurnsAlsoThroughASecondSplit) {
    open();
    submit(stays, message(moves, 2));
    publish(moves);
    publish(moves_next);
    split();
    split(kNext, 2 * kSplitLeap);
    EXPECT_THAT(perform(kParent), ElementsAre(Kind::kPublish));
    EXPECT_THAT(perform(kParent), ElementsAre(Kind::kBarrier, Kind::kBarrier));
    EXPECT_THAT(perform(kChild), ElementsAre(Kind::kBarrier));
    EXPECT_THAT(perform(kNext), ElementsAre(Kind::kBarrier));
    EXPECT_EQ(seen[kNext].commands.at(0).behind, 1U);
    EXPECT_THAT(perform(kChild), ElementsAre(Kind::kPublish, Kind::kCrossed));
    EXPECT_THAT(perform(kNext), ElementsAre(Kind::kPublish, Kind::kCrossed));
}

TEST_F(Division, AWillWaitsForThePublishesAndTheNextOpenForTheWill) {
    open();
    publish(moves);
    submit(stays, Close{});
    split();
    EXPECT_TRUE(streams.withdraw(stays, connect(stays, 2)));
    connect(stays, 3);
    EXPECT_THAT(perform(kParent), IsEmpty());
    perform(kChild);
    pass_barriers();
    EXPECT_THAT(perform(kParent), ElementsAre(Kind::kClose, Kind::kOpen, Kind::kCrossed));
}

TEST_F(Division, WhatIsHeldIsLostWithItsStreamAndTheRestGoesOnInTheEnd) {
    open();
    subscribe(stays);
    publish(moves);
    submit(stays, Close{});
    split();
    perform(kChild);
    now += SplitOrderGuard::kHoldMsMax - 1;
    perform(kParent, ResultCode::kLater);
    streams.on_tick(++now);
    EXPECT_THAT(lost, ElementsAre(2));
    EXPECT_THAT(perform(kParent), ElementsAre(Kind::kClose, Kind::kCrossed));
}

TEST_F(Division, ASessionWaitsOnlyWhereItCouldPassWhatItHadInsideItsHome) {
    open();
    split();
    const auto goes_on = [&](std::uint8_t qos_before, std::uint8_t qos_after) {
        session::test::Device device;
        device.online(mqtt::Version::k5);
        mqtt::Publish next;
        next.topic = streams.home(device.session.client_id()) == kParent ? moves : stays;
        next.qos = qos_after;
        device.publish(next.topic, qos_before, 1);
        device.session.on_split(kParent, kChild, streams);
        session::Effects effects;
        return device.session.has_its_turn(next, streams, effects);
    };
    EXPECT_TRUE(goes_on(1, 1));
    EXPECT_TRUE(goes_on(2, 2));
    EXPECT_FALSE(goes_on(1, 2));
    EXPECT_FALSE(goes_on(2, 0));
}

// Two sets, whose channels are not open yet. The client `stays` is at home in the first, and the
// second owns the prefix.
class SpreadPrefix : public Division {
protected:
    static constexpr GroupId kHome = kParent;
    static constexpr GroupId kOwner = kChild;

    SpreadPrefix() {
        tell(SlotMapUpdate{std::make_shared<SlotMap>(layout_of({kChild}))});
        while (streams.home(prefix) != kOwner) {
            prefix += "k";
        }
        topic = prefix + "/1";
    }
    void open_both() {
        open(kHome);
        open(kOwner);
    }
    void open_behind_spreading(GroupId set, std::uint64_t applied = 0) {
        tell(LeaderOfSet{set, kLeader, Term(1)});
        wire::StreamOpened opened{set, 0, seen[set].attachment, kStream, Index(9), applied};
        opened.layout = bytes_of(SetLayout{set, layout_of({kChild})});
        opened.spread = {prefix};
        tell(opened);
    }
    // What the owner was sent before is forgotten.
    void leap(StreamOutputs outputs = {}) {
        seen[kOwner].commands.clear();
        seen[kOwner].bodies.clear();
        outputs.spread = prefix;
        news(kOwner, outputs);
    }
    void declare_dead(GroupId set) {
        StreamOutputs outputs;
        outputs.dead = true;
        news(set, outputs);
    }
    [[nodiscard]] Publish saying(std::string_view body, std::uint8_t qos = 1) const {
        Publish one = message(topic, qos);
        one.body = body;
        return one;
    }
    // A run with the token 9 and packet ids from 1 on. It begins with `topic`.
    void submit_run(std::string_view client_id, bool at_home, std::vector<RunMessage> messages) {
        PublishRun run;
        run.epoch = 5;
        run.client_id = client_id;
        run.topic = topic;
        run.at_home = at_home;
        std::string bytes = bytes_of(run);
        std::uint16_t packet_id = 0;
        for (RunMessage& one : messages) {
            one.packet_id = ++packet_id;
            append_run_message(one, bytes);
        }
        streams.submit_to(streams.home(run.key()), bytes, {1, 1, 9});
        streams.flush();
    }

    std::string prefix = "p/k";
    std::string topic;
};

TEST_F(SpreadPrefix, WhatIsUnansweredGoesHomeInOrderAndTheRestIsSentAgain) {
    open_both();
    submit(topic, saying("a"));
    const std::string second = prefix + "/2";
    submit_run(stays, false, {{"", "b"}, {moves, "of another prefix"}, {second, "c"}, {"", "d"}});
    Publish of_api = saying("of the API");
    of_api.epoch = 0;
    submit(topic, of_api, 2);
    Publish request = saying("a request");
    request.outputs = "for a shadow";
    submit(topic, request, 3);
    streams.flush();
    EXPECT_FALSE(streams.spread().covers(topic));
    leap();
    EXPECT_TRUE(streams.spread().covers(topic));
    EXPECT_THAT(seen[kHome].bodies,
                ElementsAre("a at home", "b at home", "c at home", "d at home"));
    EXPECT_THAT(seen[kOwner].bodies, ElementsAre("of another prefix", "of the API", "a request"));
    EXPECT_EQ(seen[kHome].commands.at(0).seq, 1U);
    EXPECT_EQ(seen[kHome].commands.at(3).behind, 3U);
    EXPECT_EQ(seen[kOwner].commands.at(0).seq, kSplitLeap + 1);
    perform(kHome);
    perform(kOwner);
    EXPECT_THAT(results, ElementsAre(1, 9, 9, 9, 9, 2, 3));
    EXPECT_EQ(details, std::string("\1\0\3\0\4\0\2\0", 8));
    EXPECT_THAT(lost, IsEmpty());
}

TEST_F(SpreadPrefix, ResultsCountInFrontOfTheLeapAndNotBehindIt) {
    open_both();
    submit(topic, saying("a"));
    submit(topic, saying("b"));
    streams.flush();
    StreamOutputs outputs;
    outputs.results = {{1, ResultCode::kOk, {}}};
    leap(outputs);
    outputs.results = {{2, ResultCode::kOk, {}}};
    news(kOwner, outputs);
    EXPECT_THAT(results, ElementsAre(1));
    EXPECT_THAT(seen[kHome].bodies, ElementsAre("b at home"));
}

TEST_F(SpreadPrefix, UnsentQos0GoesHomeInItsPlace) {
    open_both();
    submit(topic, saying("a"));
    streams.submit_unlogged(topic, saying("at QoS 0", 0));
    submit(topic, saying("b"));
    leap();
    EXPECT_THAT(seen[kHome].bodies, ElementsAre("a at home", "b at home", "at QoS 0 at home"));
    EXPECT_THAT(seen[kHome].unlogged, ElementsAre(2)) << "it comes in front of b";
    EXPECT_EQ(streams.unlogged_dropped(), 0U);
}

TEST_F(SpreadPrefix, ALoopThatWasDetachedHearsOfItBehindItsWelcome) {
    open_both();
    submit(topic, saying("a"));
    streams.flush();
    tell(PeerLinkReset{kLeader});
    welcome(kHome, 0);
    welcome(kOwner, kSplitLeap);
    EXPECT_THAT(seen[kOwner].bodies, ElementsAre("a")) << "it is not sent again";
    leap();
    EXPECT_THAT(seen[kHome].bodies, ElementsAre("a at home"));
}

TEST_F(SpreadPrefix, AChannelThatOpensLaterLearnsOfItBeforeItSends) {
    open(kHome);
    submit(topic, saying("a"));
    Publish other = message(moves);
    other.body = "of another prefix";
    submit(moves, other);
    open_behind_spreading(kOwner, kSplitLeap);
    EXPECT_THAT(seen[kHome].bodies, ElementsAre("a at home"));
    EXPECT_THAT(seen[kOwner].bodies, ElementsAre("of another prefix"));
    EXPECT_EQ(seen[kOwner].commands.at(0).seq, kSplitLeap + 1);
}

TEST_F(SpreadPrefix, AnotherSetsWordCountsOnlyWhileTheOwnersChannelIsNotOpen) {
    open(kOwner);
    open_behind_spreading(kHome);
    streams.on_tick(++now);
    EXPECT_FALSE(streams.spread().covers(topic));
    declare_dead(kOwner);
    submit(topic, saying("a"));
    streams.on_tick(++now);
    EXPECT_TRUE(streams.spread().covers(topic));
    EXPECT_THAT(seen[kHome].bodies, ElementsAre("a at home"));
}

TEST_F(SpreadPrefix, TheNumbersLeapEvenIfTheLoopHasHeardOfItFromAnotherSet) {
    open_behind_spreading(kHome);
    streams.on_tick(++now);
    EXPECT_TRUE(streams.spread().covers(topic));
    open(kOwner);
    leap();
    EXPECT_EQ(seen[kOwner].commands.at(0).seq, kSplitLeap + 1);
}

TEST_F(SpreadPrefix, APublishBehindARefusalIsGivenUpUnlessItStaysWithTheOwner) {
    open_both();
    Publish of_owner = saying("stays behind its refusal");
    of_owner.client_id = moves;
    submit(topic, saying("refused"), 1);
    submit(topic, of_owner, 2);
    submit(topic, saying("given up"), 1);
    submit(topic, of_owner, 2);
    submit(topic, saying("of another connection"), 3);
    streams.flush();
    seen[kOwner].commands.resize(2);
    perform(kOwner, ResultCode::kQuotaExceeded);
    leap();
    EXPECT_THAT(lost, ElementsAre(3));
    EXPECT_THAT(seen[kHome].bodies, ElementsAre("of another connection at home"));
    EXPECT_THAT(seen[kOwner].bodies, ElementsAre("stays behind its refusal at home"));
    const CommandHeader& header = seen[kOwner].commands.at(0);
    EXPECT_LE(header.seq - header.behind, kSplitLeap + 2);
}

TEST_F(SpreadPrefix, EachMessageOfARunHasItsOwnLateAnswerOrIsLost) {
    open_both();
    submit_run(stays, true, {{"", "a"}, {"", "b"}, {"", "c"}, {"", "d"}});
    StreamOutputs outputs;
    outputs.results = {{1, ResultCode::kOk, {}}, {2, ResultCode::kLater, {}}};
    set_range(outputs.results.back(), 3);
    news(kHome, outputs);
    EXPECT_THAT(results, ElementsAre(9));
    settle(kHome, 2);
    settle(kHome, 2);
    settle(kHome, 3);
    EXPECT_EQ(details, std::string("\1\0\2\0\3\0", 6));
    declare_dead(kHome);
    EXPECT_THAT(lost, ElementsAre(9));
}

TEST_F(SpreadPrefix, NoAnswerPassesALateOneOfItsConnection) {
    open_both();
    submit_run(stays, true, {{"", "a"}, {"", "b"}, {"", "c"}, {"", "d"}});
    StreamOutputs outputs;
    outputs.results = {{1, ResultCode::kLater, {}},
                       {2, ResultCode::kOk, {}},
                       {3, ResultCode::kLater, {}},
                       {4, ResultCode::kOk, {}}};
    news(kHome, outputs);
    settle(kHome, 3);
    EXPECT_THAT(results, IsEmpty());
    settle(kHome, 1);
    EXPECT_EQ(details, std::string("\1\0\2\0\3\0\4\0", 8));
}

TEST_F(SpreadPrefix, ARefusalDoesNotWaitBehindALateAnswer) {
    open_both();
    submit_run(stays, true, {{"", "a"}, {"", "b"}});
    StreamOutputs outputs;
    outputs.results = {{1, ResultCode::kLater, {}}, {2, ResultCode::kQuotaExceeded, {}}};
    news(kHome, outputs);
    EXPECT_EQ(details, std::string("\2\0", 2));
}

TEST_F(SpreadPrefix, ACampusThatCeasesToServeForgetsItsPrefixes) {
    open_both();
    leap();
    ASSERT_FALSE(streams.spread().empty());
    std::vector<ToLoop> told{ClientRedirect{"other:1883"}};
    streams.take(told, now);
    EXPECT_TRUE(streams.spread().empty());
}

TEST_F(SpreadPrefix, ASinglePublishIsAnsweredOnlyWhenItIsSettled) {
    open_both();
    Publish one = saying("a");
    one.at_home = one.retain = true;
    submit(stays, one);
    perform(kHome, ResultCode::kLater);
    EXPECT_THAT(results, IsEmpty());
    settle(kHome, 1);
    EXPECT_THAT(results, ElementsAre(1));
    EXPECT_EQ(details, "");
}

TEST_F(SpreadPrefix, ARunFollowsItsClientWhenTheHomeSplits) {
    open_both();
    leap();
    submit_run(moves_next, true, {{"", "a"}});
    split(kNext);
    EXPECT_THAT(seen[kNext].bodies, ElementsAre("a at home"));
    EXPECT_THAT(perform(kHome), ElementsAre(Kind::kCrossed));
}

}  // namespace
}  // namespace causeway::node::division_test
