// Links that a third node relays while the direct way is broken.
#include <deque>

#include "test/cluster/link/support.h"

namespace causeway::link::tunnel_test {

enum class Fault : std::uint8_t { kNone, kRefuses, kLosesAll, kLosesForth, kLosesBack };

// A proxy in front of a node. TCP works up to it, so only the links can notice what it loses.
class Cable {
public:
    Cable(io::Loop& loop, const Node& to) : loop_(loop), to_(to) {
        io::ListenOptions options;
        options.host = "127.0.0.1";
        listener_ = io::TcpListener::listen(loop, options, [this](io::StreamPtr stream) {
                        accept(std::move(stream));
                    }).value();
    }
    [[nodiscard]] PeerAddress address() const {
        PeerAddress address = to_.address();
        address.port = listener_->port();
        return address;
    }
    void set(Fault fault) {
        fault_ = fault;
        if (fault == Fault::kRefuses || fault == Fault::kNone) {
            ends_.clear();
        }
    }
    void set_reading(bool reading) {
        for (const io::Recorder& end : ends_) {
            reading ? end.stream->resume_reading() : end.stream->pause_reading();
        }
    }

private:
    void accept(io::StreamPtr stream) {
        if (fault_ == Fault::kRefuses) {
            return;
        }
        io::Recorder& near = ends_.emplace_back();
        io::Recorder& far = ends_.emplace_back();
        io::ConnectOptions options;
        options.host = "127.0.0.1";
        options.port = to_.options.port;
        far.stream = io::TcpStream::connect(loop_, options, far);
        near.stream = std::move(stream);
        near.stream->start(near, nullptr);
        pass(near, far, Fault::kLosesForth);
        pass(far, near, Fault::kLosesBack);
    }
    void pass(io::Recorder& from, io::Recorder& to, Fault unless) {
        from.on_data = [this, &from, &to, unless](io::Stream&, std::string_view bytes) {
            if (fault_ != unless && fault_ != Fault::kLosesAll) {
                to.stream->write(bytes);
            }
            from.received.clear();
        };
    }

    io::Loop& loop_;
    const Node& to_;
    Fault fault_ = Fault::kNone;
    std::deque<io::Recorder> ends_;
    std::unique_ptr<io::TcpListener> listener_;
};

// a and c reach b through cables. Each node sends numbered pings on every link that is open.
struct Triangle {
    explicit Triangle(std::size_t loops = 0, MonoMs silence_ms = 20'000) {
        for (Node* node : {&a, &b, &c}) {
            node->options.features = {std::string(kRelayFeature)};
            node->options.announced = {"0.0.0.0", 1};  // Nobody learns a way round the cables.
            node->options.times.relay_after_ms = 20;
            node->options.times.silence_ms = silence_ms;
            node->options.loops = loops;
        }
    }
    void open() {
        a.open();
        b.open();
        PeerAddress relay = c.open().address();
        relay.relays = true;
        a.links->set_peers({a_to_b.address(), relay});
        b.links->set_peers({a.address(), relay});
        c.links->set_peers({c_to_b.address(), a.address()});
        pinger.start(10, 10);
    }
    void ping() {
        std::string frame;
        append(wire::Ping{++pinged, {}}, frame);
        for (const Node* from : {&a, &b, &c}) {
            for (const Node* to : {&a, &b, &c}) {
                from->links->send(to->options.self, frame);
            }
        }
    }
    // Whether a's link to b comes to lead through `relay`, and a later ping arrives on it.
    bool arrives_through(const std::string& relay) {
        if (!run_until(loop, [&] { return a.peer().open && a.peer().relay == relay; })) {
            return false;
        }
        return run_until(loop, [this, before = pinged] {
            std::erase_if(b.frames, [](const Got& got) { return got.from != NodeId(1); });
            return !b.pings().empty() && b.pings().back() > before;
        });
    }

    io::Loop loop;
    Node a{loop, "a", 1};
    Node b{loop, "b", 2};
    Node c{loop, "c", 3};
    Cable a_to_b{loop, b};
    Cable c_to_b{loop, b};
    std::uint64_t pinged = 0;
    io::Timer pinger{loop, [this] { ping(); }};
};

class BrokenLink : public testing::TestWithParam<Fault> {};

TEST_P(BrokenLink, IsRelayedUntilItIsMended) {
    Triangle net(0, 600);
    net.open();
    ASSERT_TRUE(net.arrives_through(""));
    net.a_to_b.set(GetParam());
    ASSERT_TRUE(net.arrives_through("c"));
    EXPECT_THAT(net.a.refusals, testing::Contains(HasSubstr("b is not reached directly, so c")));
    net.a_to_b.set(Fault::kNone);
    ASSERT_TRUE(net.arrives_through(""));
    EXPECT_TRUE(run_until(net.loop, [&] { return net.c.accepted().relayed == 0; }));

    EXPECT_TRUE(std::ranges::is_sorted(net.b.pings()));
    std::erase_if(net.a.events, [](const auto& event) { return !event.ends_with("connected 2"); });
    EXPECT_GE(net.a.events.size(), 5U);
    EXPECT_EQ(std::ranges::adjacent_find(net.a.events), net.a.events.end());
}

INSTANTIATE_TEST_SUITE_P(Faults, BrokenLink,
                         testing::Values(Fault::kRefuses, Fault::kLosesAll, Fault::kLosesForth,
                                         Fault::kLosesBack));

TEST(Relayed, ACallToAnOlderProgramIsAnswered) {
    Triangle net;
    net.b.options.features.clear();
    net.a_to_b.set(Fault::kRefuses);
    net.open();
    ASSERT_TRUE(net.arrives_through("c"));
    std::string frame;
    append(wire::Call{7, "state", ""}, frame);
    ASSERT_TRUE(net.a.links->send(NodeId(2), frame));
    ASSERT_TRUE(run_until(net.loop, [&] { return !net.b.calls.empty(); }));
    EXPECT_EQ(net.b.callers[0].name, "a");
    const std::string body(100'000, 'r');
    net.b.links->reply(net.b.calls[0].first, {7, true, body});
    ASSERT_TRUE(run_until(net.loop, [&] { return !net.a.replies.empty(); }));
    EXPECT_EQ(net.a.replies[0].second.body, body);
}

TEST(Relayed, ASlowPeerFillsTheQueueOfTheDialer) {
    for (const std::size_t loops : {0U, 1U}) {
        Triangle net(loops);
        net.a_to_b.set(Fault::kRefuses);
        net.open();
        ASSERT_TRUE(net.arrives_through("c"));
        net.c_to_b.set_reading(false);
        std::string frame;
        append(wire::Call{1, "large", std::string(1U << 20, 'x')}, frame);
        constexpr std::size_t kCalls = 60;
        for (std::size_t i = 0; i < kCalls; ++i) {
            ASSERT_TRUE(net.a.links->send(NodeId(2), frame));
        }
        ASSERT_TRUE(run_until(net.loop, [&, then = net.pinged + 50] { return net.pinged > then; }));
        EXPECT_GT(net.a.peer().queued_bytes, frame.size());
        net.c_to_b.set_reading(true);
        EXPECT_TRUE(run_until(net.loop, [&] { return net.b.calls.size() == kCalls; }));
    }
}

TEST(Relayed, TheLinkEndsWithTheRelaysOwnWayAndReturnsWithIt) {
    Triangle net;
    net.a_to_b.set(Fault::kRefuses);
    net.open();
    ASSERT_TRUE(net.arrives_through("c"));
    net.c_to_b.set(Fault::kRefuses);
    ASSERT_TRUE(run_until(net.loop, [&] { return net.a.has_seen("disconnected 2"); }));
    net.c_to_b.set(Fault::kNone);
    EXPECT_TRUE(net.arrives_through("c"));
}

TEST(Relayed, OnlyBetweenMembersAndUpToTheLimit) {
    Triangle net;
    net.c.options.relayed_max = 1;
    net.a.options.features.clear();
    net.b.options.features.clear();
    net.open();
    ASSERT_TRUE(run_until(net.loop, [&] { return net.c.links->is_open(NodeId(1)); }));
    std::deque<Stranger> askers;
    const auto agrees = [&](std::uint64_t from, std::uint64_t to) {
        Stranger& asker =
            askers.emplace_back(net.loop, net.c, Certs::get().contexts("nodes/b").client);
        wire::Hello hello = Stranger::hello();
        hello.node_id = from;
        hello.relay_to = to;
        asker.say(Stranger::frame_of(hello));
        EXPECT_TRUE(
            run_until(net.loop, [&] { return asker.ended() || !asker.received().empty(); }));
        return !asker.received().empty() && asker.refusal().empty();
    };
    EXPECT_FALSE(agrees(0, 1));
    EXPECT_FALSE(agrees(9, 1));
    EXPECT_FALSE(agrees(2, 9));
    EXPECT_TRUE(agrees(2, 1));
    EXPECT_FALSE(agrees(2, 1));
}

}  // namespace causeway::link::tunnel_test
