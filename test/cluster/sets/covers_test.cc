// A set's leader as a partner, and behind its fence: INV-cover-fence.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/base/seeded_bug.h"
#include "core/message/body.h"
#include "core/message/peer.h"
#include "test/cluster/sets/core_world.h"

namespace causeway::node {
namespace {

class LeaderCovers : public CoreTest {
protected:
    static constexpr CoverNumber kCover = 40;

    void SetUp() override {
        lead_beside_another();
        attach();
        while (options_.founding_slots.set_of(topic_) != kSet) {
            topic_ += "t";
        }
    }
    template <typename Command>
    void submit(const Command& command) {
        std::string frames;
        add(command, frames);
        send(frames);
        run(10);
    }
    // Whether a publish of the loop is performed.
    bool takes_publish() {
        const std::uint64_t before = state_->machine().statistics().counters.publishes;
        const std::string body = make_body({}, "x");
        submit(Publish{.topic = topic_, .body = body});
        seq_ = state_->machine().stream_position(stream_).value_or(0);
        return state_->machine().statistics().counters.publishes != before;
    }
    void attach_anew() {
        ask(wire::AttachStream{kSet, 0, 1, stream_, state_->machine().applied()});
    }
    // From the other set, as the partner.
    void hand_back(PeerItemKind kind) {
        PeerItem item;
        item.kind = kind;
        item.session = kind == PeerItemKind::kCoverEnd ? kCover : 0;
        std::string bytes;
        encode(item, bytes);
        std::string items;
        append_peer_item(++items_, bytes, items);
        wire::Frame frame = wire::PeerItems{kOther, kSet, items_, items, Term(5), kCover};
        core->on_frame(NodeId(2), frame);
        run(10);
    }
    // Whether the leader applies a publish that arrives after a whole cover, on the attachment from
    // before it. The loop has withdrawn such a publish, and the partner has handed back its copy.
    bool takes_publish_from_before_cover() {
        hand_back(PeerItemKind::kMark);
        hand_back(PeerItemKind::kCoverEnd);
        run(100);
        return takes_publish();
    }
    // The same for a publish that has waited in a socket while the leader's thread stood still.
    bool takes_publish_from_before_stall() {
        now_ += 2 * kSecondMs;
        return takes_publish();
    }

    std::string topic_ = "t";
    std::uint64_t items_ = 0;
};

TEST_F(LeaderCovers, BeginOnlyForASetWhoseLeaderIsNotHeardHereEither) {
    const CoverOrder asks{CoverOrder::Action::kAsk, kOther};
    ping(2, 0, {{kOther, Term(5), Index(10)}});
    submit(asks);
    EXPECT_TRUE(state_->machine().covers().held.empty());
    run(2 * kSecondMs);
    submit(asks);
    ASSERT_EQ(state_->machine().covers().held.size(), 1U);
    run(kSecondMs);
    EXPECT_TRUE(std::ranges::any_of(to_other_, [](const auto& frame) { return frame.first == 0; }));
    for (const wire::PeerItems& frame : to_other_) {
        EXPECT_EQ(frame.cover, state_->machine().covers().held[0].number);
    }
}

TEST_F(LeaderCovers, NoneBeginsForASetThatHasJustTakenOneBack) {
    const CoverOrder asks{CoverOrder::Action::kAsk, kOther};
    run(2 * kSecondMs);
    submit(asks);
    for (int turn = 0; turn < 4; ++turn) {
        wire::Frame frame =
            wire::PeerItemsAck{kSet, kOther, state_->machine().statistics().peers.at(0).made};
        core->on_frame(NodeId(2), frame);
        run(10);
    }
    submit(asks);
    EXPECT_TRUE(state_->machine().covers().held.empty());
}

TEST_F(LeaderCovers, TheFenceLastsWhileItemsComeAndEndsEveryAttachment) {
    EXPECT_TRUE(takes_publish());
    for (int i = 0; i < 4; ++i) {
        hand_back(PeerItemKind::kMark);
        run(CoverFence::kPartnerTimeoutMs - 100);
        EXPECT_FALSE(takes_publish());
    }
    hand_back(PeerItemKind::kCoverEnd);
    EXPECT_FALSE(takes_publish()) << "its loop may have withdrawn it";
    attach_anew();
    EXPECT_TRUE(takes_publish());
}

TEST_F(LeaderCovers, APartnerThatALoopNamesIsNotAwaitedForEver) {
    submit(CoverOrder{CoverOrder::Action::kReturn, kOther, kCover});
    --seq_;
    EXPECT_FALSE(takes_publish());
    run(CoverFence::kPartnerTimeoutMs);
    attach_anew();
    EXPECT_TRUE(takes_publish());
    hand_back(PeerItemKind::kMark);
    EXPECT_TRUE(takes_publish());
}

TEST_F(LeaderCovers, ALeaderThatHasStoodStillTakesNothingThatWasSentMeanwhile) {
    EXPECT_FALSE(takes_publish_from_before_stall());
    attach_anew();
    EXPECT_TRUE(takes_publish());
}

TEST_F(LeaderCovers, AWithdrawnPublishIsNotAppliedAfterItsCopy) {
    EXPECT_FALSE(takes_publish_from_before_cover());
    attach_anew();
    EXPECT_TRUE(takes_publish());
}

#if defined(CAUSEWAY_SEEDED_BUGS)
// With the planted bug, the two cases above must come out the other way.
class WithdrawnBehindCopy : public LeaderCovers {
protected:
    void SetUp() override {
        LeaderCovers::SetUp();
        seeded_bug = SeededBug::kWithdrawnBehindCopy;
    }
    void TearDown() override { seeded_bug = SeededBug::kNone; }
};

TEST_F(WithdrawnBehindCopy, ShowsAfterAStall) { EXPECT_TRUE(takes_publish_from_before_stall()); }

TEST_F(WithdrawnBehindCopy, ShowsAfterACover) { EXPECT_TRUE(takes_publish_from_before_cover()); }
#endif

TEST_F(LeaderCovers, NorDoesItCountThatTimeAsTheSilenceOfGateways) {
    const auto lives = [this] {
        state::LiveStream stream = state_->machine().live_streams().at(0);
        stream.node = 2;  // Those of its own node are not watched.
        lane->on_command_channels_listed(kSet, {stream});
        run(10);
        return !state_->machine().live_streams().empty();
    };
    now_ += 2 * options_.gateway_silence_ms;
    EXPECT_TRUE(lives());
    run(options_.gateway_silence_ms - kSecondMs);
    EXPECT_TRUE(lives());
    run(kSecondMs);
    EXPECT_FALSE(lives());
}

}  // namespace
}  // namespace causeway::node
