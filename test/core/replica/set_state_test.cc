// QoS 0 is handed out in slices: what is for every session there is holds nothing else up. And what
// is kept of the outputs is within its limit.
#include "core/replica/set_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "test/core/state/rig.h"

namespace causeway::replica {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr GroupId kSet{1};
constexpr std::size_t kSlice = 8;
constexpr std::size_t kSubscribers = 10;

class SlicesTest : public ::testing::Test, public SetSink {
protected:
    SlicesTest() {
        rig_.rise();
        stream_ = rig_.hello(1);
        for (std::size_t i = 0; i < kSubscribers; ++i) {
            const std::uint64_t epoch = rig_.open(stream_, "c" + std::to_string(i), 100 + i);
            rig_.subscribe(stream_, epoch, "a", 0);
        }
        begin();
    }
    void begin() {
        auto machine = std::make_unique<state::Machine>(rig_.kv());
        EXPECT_TRUE(machine->load());
        const Index applied = machine->applied();
        state_.emplace(kSet, std::move(machine), *this, RingLimits{}, kSlice);
        take(Serve{true});
        take(AttachRoute{Route{{NodeId(1), 0}, 1}, stream_, applied});
        state_->finish();
        said_.clear();
    }
    void take(Work work) { state_->take(work); }
    std::string frames(std::initializer_list<std::string_view> payloads) {
        std::string all;
        for (const std::string_view payload : payloads) {
            const std::string body = make_body({}, payload);
            Publish publish;
            publish.topic = "a";
            publish.body = body;
            std::string command;
            encode(CommandHeader{}, publish, command);
            append_frame(command, all);
        }
        return all;
    }
    // A connection that leaves a will for the subscribers.
    std::uint64_t open_with_will(std::uint64_t nonce) {
        const std::string body = make_body({}, "gone");
        const std::string client = "w" + std::to_string(nonce);
        Open open;
        open.client_id = client;
        open.nonce = nonce;
        open.will = WillView{"a", body, 0, 0, 0, false};
        return rig_.open(stream_, open).epoch;
    }
    void lose(std::uint64_t epoch) {
        std::string entry;
        begin_entry(rig_.now(), entry);
        append_frame(rig_.numbered(stream_, Close{epoch, CloseReason::kLost, std::nullopt}), entry);
        raft::Entry one;
        one.index = state_->machine().applied().next();
        one.kind = raft::EntryKind::kCommand;
        one.payload = SharedBytes::take(std::move(entry));
        take(ApplyEntries{{one}});
    }
    void publish(const std::string& frames) {
        take(ApplyUnlogged{stream_, SharedBytes::copy(frames), Term(1)});
    }
    std::vector<std::string> said() { return std::exchange(said_, {}); }

    // SetSink: what the stream heard, as text.
    void on_applied(Applied& applied) override {
        from_peers_done_ += applied.exchange.from_peers_done;
        if (!applied.self_items.empty()) {
            std::string items = "reign " + std::to_string(applied.reign) + " items";
            for (const state::SelfItem& item : applied.self_items) {
                items += " " + std::to_string(item.n);
            }
            said_.push_back(items);
        }
    }
    void on_opened(GroupId, const Route&, const OpenedStream&) override {}
    void on_welcome(GroupId, const Route&, std::uint64_t) override {}
    void on_refused(GroupId, const Route&, AttachRefusal) override { said_.push_back("refused"); }
    void on_records(GroupId, const Route&, std::uint64_t, RecordsFound) override {}
    void on_news(GroupId, const Route&, Index,
                 std::shared_ptr<const StreamOutputs> outputs) override {
        if (outputs == nullptr) {
            said_.push_back("beat");
            return;
        }
        credited_ += outputs->unlogged_bytes_done;
        std::string payloads;
        for (const Message& message : outputs->messages) {
            payloads += state::payload_of(message.body.view());
        }
        if (!outputs->deliveries.empty()) {
            said_.push_back(payloads + " to " + std::to_string(outputs->deliveries.size()));
        }
    }

    state::Rig rig_{state::Rig::Mode::kLive};
    StreamId stream_ = 0;
    std::optional<SetState> state_;
    std::vector<std::string> said_;
    std::size_t credited_ = 0;
    std::size_t from_peers_done_ = 0;
};

TEST_F(SlicesTest, OtherWorkIsDoneBetweenThem) {
    const std::string all = frames({"1", "2", "3"});
    publish(all);
    EXPECT_TRUE(state_->finish());
    EXPECT_THAT(said(), ElementsAre("1 to 10"));
    EXPECT_EQ(credited_, all.size() / 3);
    take(Beat{});
    EXPECT_THAT(said(), ElementsAre("beat"));
    publish(frames({"4"}));
    EXPECT_TRUE(state_->finish());
    EXPECT_TRUE(state_->finish());
    EXPECT_EQ(credited_, all.size());
    EXPECT_FALSE(state_->finish());
    EXPECT_THAT(said(), ElementsAre("2 to 10", "3 to 10", "4 to 10"));
    EXPECT_FALSE(state_->finish());
    EXPECT_THAT(said(), IsEmpty());
}

// Whatever a gateway asks for because of an entry comes behind what the entry left for the rules.
TEST_F(SlicesTest, TheLeaderHearsOfItsOwnItemsBeforeAnybodyHearsOfTheirEntry) {
    const std::uint64_t epoch = open_with_will(200);
    begin();
    lose(epoch);
    EXPECT_THAT(said(), ElementsAre("reign 0 items 1", "gone to 10"));
    EXPECT_FALSE(state_->finish());
    EXPECT_THAT(said(), IsEmpty()) << "once";
}

// Else the newest could be proposed first, and again.
TEST_F(SlicesTest, ANewLeaderHearsOfAllItsOwnItemsAtOnceAndInOrder) {
    const std::uint64_t first = open_with_will(200);
    const std::uint64_t second = open_with_will(201);
    begin();
    lose(first);
    take(Serve{false, 1});
    said();
    lose(second);
    EXPECT_THAT(said(), IsEmpty());
    take(Serve{true, 2});
    take(AttachRoute{Route{{NodeId(1), 0}, 2}, stream_, state_->machine().applied()});
    EXPECT_THAT(said(), ElementsAre("reign 2 items 1 2", "beat"));
}

TEST_F(SlicesTest, WhatNobodyWantsCountsToo) {
    std::string all;
    const std::string body = make_body({}, "x");
    for (int i = 0; i < 20; ++i) {
        Publish publish;
        publish.topic = "nobody";
        publish.body = body;
        std::string command;
        encode(CommandHeader{}, publish, command);
        append_frame(command, all);
    }
    publish(all);
    EXPECT_TRUE(state_->finish());
    EXPECT_EQ(credited_, all.size() * kSlice / 20);
    EXPECT_TRUE(state_->finish());
    EXPECT_FALSE(state_->finish());
    EXPECT_EQ(credited_, all.size());
}

TEST_F(SlicesTest, BytesCountToo) {
    constexpr std::size_t kLarge = 1U << 20;
    const std::string body = make_body({}, std::string(kLarge, 'x'));
    Publish publish;
    publish.topic = "nobody";
    publish.body = body;
    std::string command;
    encode(CommandHeader{}, publish, command);
    std::string all;
    for (std::size_t i = 0; i < kSlice - 2; ++i) {
        append_frame(command, all);
    }
    this->publish(all);
    EXPECT_TRUE(state_->finish());
    EXPECT_EQ(credited_ / kLarge, 4U);
    EXPECT_FALSE(state_->finish());
    EXPECT_EQ(credited_, all.size());
}

// They are on links as often as there are sets that want them.
TEST_F(SlicesTest, BytesForOtherSetsCountToo) {
    const SlotMap slots = SlotMap::even(kSet, 2);
    std::string topic = "t";
    while (slots.set_of(topic) != kSet) {
        topic += "t";
    }
    rig_.run(0, SetLayout{kSet, slots});
    PeerItem interest;
    interest.kind = PeerItemKind::kInterestAdd;
    interest.filter = topic;
    std::string item;
    std::string items;
    encode(interest, item);
    append_peer_item(1, item, items);
    rig_.run(0, PeerItems{GroupId(2), 1, items});
    begin();
    constexpr std::size_t kLarge = 1U << 20;
    const std::string body = make_body({}, std::string(kLarge, 'x'));
    Publish publish;
    publish.topic = topic;
    publish.body = body;
    std::string command;
    encode(CommandHeader{}, publish, command);
    std::string all;
    for (int i = 0; i < 4; ++i) {
        append_frame(command, all);
    }
    this->publish(all);
    EXPECT_TRUE(state_->finish());
    EXPECT_EQ(credited_ / kLarge, 2U);
    EXPECT_FALSE(state_->finish());
    EXPECT_EQ(credited_, all.size());
}

// Its publishers have their credit back from their own set.
TEST_F(SlicesTest, WhatOfAnotherSetIsHandedOutOrDroppedIsTold) {
    const std::string one = frames({"1"});
    const std::string two = frames({"2", "3"});
    take(UnloggedFromPeer{SharedBytes::copy(one)});
    take(UnloggedFromPeer{SharedBytes::copy(two)});
    EXPECT_TRUE(state_->finish());
    EXPECT_EQ(from_peers_done_, one.size());
    EXPECT_TRUE(state_->finish());
    EXPECT_THAT(said(), ElementsAre("1 to 10", "2 to 10"));
    EXPECT_EQ(from_peers_done_, one.size());
    take(Serve{false});
    EXPECT_FALSE(state_->finish());
    EXPECT_EQ(from_peers_done_, one.size() + two.size());
}

TEST_F(SlicesTest, AnEntryWaitsForTheBatchesItNamesButNotForEver) {
    take(UnloggedFromPeer{SharedBytes::copy(frames({"1", "2", "3"})), 1});
    take(UnloggedFromPeer{SharedBytes::copy(frames({"4"})), 2});
    take(UnloggedFirst{1, 1});
    EXPECT_THAT(said(), ElementsAre("1 to 10"));
    take(UnloggedFirst{1});
    EXPECT_THAT(said(), ElementsAre("2 to 10", "3 to 10"));
}

// Messages that waited in the table are copies, and weigh what they are.
TEST_F(SlicesTest, WhatIsKeptCountsWhatIsOutsideTheEntries) {
    constexpr std::size_t kLarge = 100'000;
    std::vector<std::string> entries;
    for (const std::string client : {"a1", "a2"}) {
        const std::uint64_t epoch = rig_.open(stream_, client, 500);
        rig_.subscribe(stream_, epoch, client, 1);
        rig_.close(stream_, epoch);
        rig_.publish(client, std::string(kLarge, 'x'));
        rig_.publish(client, std::string(kLarge, 'y'));
    }
    for (const std::string client : {"a1", "a2"}) {
        Open open;
        open.client_id = client;
        open.nonce = 501;
        open.session_expiry_interval_s = 60;
        begin_entry(rig_.now(), entries.emplace_back());
        append_frame(rig_.numbered(stream_, open), entries.back());
    }
    auto machine = std::make_unique<state::Machine>(rig_.kv());
    ASSERT_TRUE(machine->load());
    Index index = machine->applied();
    RingLimits limits;
    limits.bytes_max = 3 * kLarge;
    state_.emplace(kSet, std::move(machine), *this, limits, kSlice);
    for (const std::string& entry : entries) {
        index = index.next();
        ApplyEntries one;
        one.entries.push_back(
            raft::Entry{Term(1), index, raft::EntryKind::kCommand, SharedBytes::copy(entry)});
        take(std::move(one));
        EXPECT_GT(state_->ring_bytes(), 2 * kLarge);
        EXPECT_LE(state_->ring_bytes(), limits.bytes_max) << "the older one made room";
    }
}

TEST_F(SlicesTest, WhatIsKeptDoesNotAgeWhileTheSetHasNoLeader) {
    const std::uint64_t first = open_with_will(1);
    const std::uint64_t second = open_with_will(2);
    begin();
    const AttachRoute attach{Route{{NodeId(1), 0}, 2}, stream_, state_->machine().applied()};
    lose(first);
    take(
        ApplyEntries{{{Term(2), state_->machine().applied().next(), raft::EntryKind::kEmpty, {}}}});
    rig_.pass_ms(3'600'000);
    lose(second);
    said();
    take(attach);
    EXPECT_THAT(said(), ElementsAre("gone to 10", "gone to 10", "beat"));
    rig_.pass_ms(RingLimits{}.age_ms_max + 1);
    lose(second);
    take(attach);
    EXPECT_THAT(said(), ElementsAre("refused"));
}

TEST_F(SlicesTest, WhatIsNoFrameEndsThemAndIsCredited) {
    const std::string all = frames({"1"}) + "???";
    publish(all);
    publish(frames({"2"}));
    EXPECT_TRUE(state_->finish());
    EXPECT_FALSE(state_->finish());
    EXPECT_THAT(said(), ElementsAre("1 to 10", "2 to 10"));
    EXPECT_EQ(credited_, all.size() + frames({"2"}).size());
}

TEST_F(SlicesTest, WhatWaitsIsDroppedWithTheLeadership) {
    publish(frames({"1", "2"}));
    EXPECT_TRUE(state_->finish());
    take(Serve{false});
    EXPECT_FALSE(state_->finish());
    EXPECT_THAT(said(), ElementsAre("1 to 10"));
}

TEST_F(SlicesTest, TheBatchesOfAFewMillisecondsShareOneWriteToTheStore) {
    const Index first = state_->machine().applied();
    const SetMs began = state_->machine().time() + kStoreEveryMs;
    const auto stored_after = [&](SetMs time) {
        std::string bytes;
        begin_entry(time, bytes);
        ApplyEntries work;
        raft::Entry& entry = work.entries.emplace_back();
        entry.index = state_->machine().applied().next();
        entry.kind = raft::EntryKind::kCommand;
        entry.payload = SharedBytes::take(std::move(bytes));
        take(std::move(work));
        state_->finish();
        return rig_.kv().applied().value() - first.value();
    };
    EXPECT_EQ(stored_after(began), 1U);
    EXPECT_EQ(stored_after(began + 1), 1U);
    EXPECT_EQ(stored_after(began + kStoreEveryMs - 1), 1U);
    EXPECT_EQ(stored_after(began + kStoreEveryMs), 4U);
    EXPECT_EQ(stored_after(began + kStoreEveryMs), 4U);
    rig_.kv().small_rows = 100;
    EXPECT_EQ(stored_after(began + kStoreEveryMs + kStoreSmallEveryMs - 1), 4U);
    EXPECT_EQ(stored_after(began + kStoreEveryMs + kStoreSmallEveryMs), 7U);
    EXPECT_EQ(stored_after(began + kStoreEveryMs + kStoreSmallEveryMs), 7U);
    state_->store();
    EXPECT_EQ(rig_.kv().applied(), state_->machine().applied());
}

// An entry with a will is reported at once, before the batch is finished.
TEST_F(SlicesTest, WhatWasReportedEarlyIsStoredWithItsBatch) {
    const std::uint64_t epoch = open_with_will(1);
    begin();
    rig_.pass_ms(kStoreEveryMs);
    lose(epoch);
    state_->finish();
    EXPECT_EQ(rig_.kv().applied(), state_->machine().applied());
}

}  // namespace
}  // namespace causeway::replica
