// Links whose sockets are on threads of their own. chaos_test.cc has them too.
#include <atomic>
#include <string>

#include "test/cluster/link/support.h"

namespace causeway::link {
namespace link_loops_test {

// Each has an owner's loop of its own, so that one of them can stand still.
class OnLinkLoops : public testing::Test {
protected:
    OnLinkLoops() { a_.options.loops = b_.options.loops = 2; }

    void connect() {
        a_.open();
        b_.open();
        a_.links->set_peers({b_.address()});
        b_.links->set_peers({a_.address()});
        ASSERT_TRUE(run_both([this] { return a_.peer().open && b_.peer().open; }));
    }
    bool run_both(const std::function<bool()>& done) {
        return run_until(loop_of_a_, [&] {
            loop_of_a_.again();
            loop_of_b_.post([] {});
            loop_of_b_.turn();
            return done();
        });
    }
    // Small frames that are copied, between large ones that are kept by reference.
    void send(std::uint64_t mebibytes) {
        for (std::uint64_t i = 0; i < mebibytes; ++i) {
            std::string frame;
            append(wire::PeerItems{GroupId(1), GroupId(2), i, std::string(1U << 20, 'x'), Term{}},
                   frame);
            const SharedBytes piece = SharedBytes::take(std::move(frame));
            ASSERT_TRUE(a_.links->send(NodeId(2), absl::MakeConstSpan(&piece, 1)));
            a_.ping(2, i);
        }
    }
    [[nodiscard]] std::size_t queued() const { return a_.links->queued_bytes(NodeId(2)); }

    io::Loop loop_of_a_;
    io::Loop loop_of_b_;
    Node a_{loop_of_a_, "a", 1};
    Node b_{loop_of_b_, "b", 2};
};

TEST_F(OnLinkLoops, AnOwnerThatStoodStillGetsEverythingInOrder) {
    constexpr std::uint64_t kMebibytes = 48;
    connect();
    send(kMebibytes);
    ASSERT_TRUE(run_until(loop_of_a_, [&] { return queued() < (kMebibytes - 1) << 20U; }));
    ASSERT_TRUE(run_both([&] { return b_.frames.size() == 2 * kMebibytes && queued() == 0; }));
    for (std::uint64_t i = 0; i < kMebibytes; ++i) {
        const auto items = wire::decode(b_.frames[2 * i].type, b_.frames[2 * i].body);
        const auto ping = wire::decode(b_.frames[2 * i + 1].type, b_.frames[2 * i + 1].body);
        ASSERT_TRUE(items && ping);
        EXPECT_EQ(std::get<wire::PeerItems>(*items).first, i);
        EXPECT_EQ(std::get<wire::Ping>(*ping).wall_ms, i);
    }
}

// The sender's TCP gives up only if the socket is not read.
TEST_F(OnLinkLoops, NothingPilesUpForAnOwnerThatStandsStill) {
    a_.options.times.silence_ms = 500;
    connect();
    send(56);
    EXPECT_TRUE(run_until(loop_of_a_, [&] { return a_.has_seen("disconnected 2"); }));
}

TEST_F(OnLinkLoops, ARefusalReachesThePeerBeforeTheSocketIsClosed) {
    a_.open();
    Stranger stranger(loop_of_a_, a_, Certs::get().unchecked("nodes/b"));
    stranger.say(Stranger::frame_of(Stranger::hello()));
    ASSERT_TRUE(run_until(loop_of_a_, [&] { return stranger.ended(); }));
    EXPECT_THAT(stranger.refusal(), HasSubstr("it is not a member"));
}

TEST_F(OnLinkLoops, TheEndOfAPeerIsTold) {
    connect();
    b_.links.reset();
    EXPECT_TRUE(run_until(loop_of_a_,
                          [&] { return a_.has_seen("disconnected 2") && a_.has_seen("down 2"); }));
}

TEST_F(OnLinkLoops, APingIsAnsweredOnce) {
    std::atomic<int> answers = 0;
    a_.open().links->ping([&answers] { ++answers; });
    a_.links.reset();
    EXPECT_EQ(answers, 1);
}

}  // namespace link_loops_test
}  // namespace causeway::link
