// test/core/io/tls_hand_over_test.cc compares the answers to odd records with OpenSSL's.
#include "core/tlsrecord/record_layer.h"

#include <gtest/gtest.h>

#include <limits>
#include <new>

#include "test/core/tlsrecord/peer.h"

namespace causeway::tlsrecord {
namespace {

using Plains = std::vector<Plain>;

Plain fatal(Alert alert) { return {kAlertType, {'\2', static_cast<char>(alert)}}; }

class Records : public testing::TestWithParam<Suite> {
protected:
    void SetUp() override { begin(); }
    void begin(std::uint64_t gcm_blocks_max = kGcmBlocksMax) {
        peer = Peer::after_handshake(GetParam());
        Handshake handshake = peer.handshake();
        handshake.gcm_blocks_max = gcm_blocks_max;
        layer = RecordLayer::make(crypto, handshake);
        ASSERT_NE(layer, nullptr);
        got.clear();
        out.clear();
    }
    void feed(std::string_view bytes) {
        layer->feed(bytes, [&](std::string_view data) { return !got.append(data).empty(); }, out);
    }
    void send(int type, const std::string& bytes) { feed(peer.up.seal(type, bytes)); }
    Plains answers() { return peer.read(std::exchange(out, {})); }
    [[nodiscard]] bool tls13() const { return peer.up.tls13(); }

    std::shared_ptr<Crypto> crypto = std::make_shared<Crypto>();
    Peer peer = Peer::after_handshake(GetParam());
    std::unique_ptr<RecordLayer> layer;
    std::string got;
    std::string out;
};
INSTANTIATE_TEST_SUITE_P(Suites, Records, testing::ValuesIn(kSuites),
                         [](const auto& suite) { return std::to_string(suite.index); });

TEST_P(Records, MayBeCutAtEveryByte) {
    std::string wire = peer.up.seal(kDataType, "one", 3);
    if (tls13()) {
        wire += peer.up.seal(kHandshakeType, key_update(0));
        peer.up.update();
    }
    wire += peer.up.seal(kDataType, "");
    wire += peer.up.seal(kDataType, "two");
    wire += peer.up.seal(kAlertType, {1, 0});
    wire += peer.up.seal(kDataType, "behind the end");
    for (std::size_t cut = 0; cut <= wire.size(); ++cut) {
        for (const std::size_t piece : {std::size_t{1}, wire.size()}) {
            begin();
            feed(wire.substr(0, cut));
            for (std::size_t at = cut; at < wire.size(); at += piece) {
                feed(wire.substr(at, piece));
            }
            ASSERT_EQ(got, "onetwo") << cut;
            ASSERT_TRUE(layer->peer_closed() && !layer->failure() && out.empty()) << cut;
        }
    }
}

TEST_P(Records, NoBitMayChange) {
    const std::string record = peer.up.seal(kDataType, "data");
    for (std::size_t bit = 0; bit < record.size() * 8; ++bit) {
        begin();
        std::string changed = record;
        changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ 1 << bit % 8);
        feed(changed + std::string(kBodyBytesMax, 'x'));  // enough for any length
        feed(record);
        ASSERT_TRUE(got.empty() && layer->failure()) << bit;
        ASSERT_FALSE(layer->write("more", out));
        layer->shutdown(out);
        ASSERT_EQ(answers(), Plains{fatal(layer->failure()->alert)});
    }
}

TEST_P(Records, NoneIsRepeatedSkippedOrReflected) {
    const std::string first = peer.up.seal(kDataType, "first");
    static_cast<void>(peer.up.seal(kDataType, "second"));
    const std::string third = peer.up.seal(kDataType, "third");
    static_cast<void>(peer.down.seal(kDataType, "first"));
    for (const std::string& next : {first, third, peer.down.seal(kDataType, "second")}) {
        begin();
        feed(first + next);
        EXPECT_EQ(got, "first");
        EXPECT_EQ(answers(), Plains{fatal(Alert::kBadRecordMac)});
    }
}

TEST_P(Records, AWrongCountOrSecretIsNoticedBeforeAnythingIsSent) {
    Handshake handshake = peer.handshake();
    handshake.sent_count = 2;
    EXPECT_EQ(RecordLayer::make(crypto, handshake), nullptr);
    peer.last_sent = peer.down.seal(kHandshakeType, "another");
    handshake = peer.handshake();
    EXPECT_NE(RecordLayer::make(crypto, handshake), nullptr);
    handshake.sent_count = 1;
    EXPECT_EQ(RecordLayer::make(crypto, handshake), nullptr);
    handshake = peer.handshake();
    handshake.client_secret = handshake.master_secret = {};
    EXPECT_EQ(RecordLayer::make(crypto, handshake), nullptr);
    peer.second[0] ^= 1;
    EXPECT_EQ(RecordLayer::make(crypto, peer.handshake()), nullptr);
}

TEST_P(Records, ExplicitNoncesGoOnFromThatOfTheHandshake) {
    for (std::uint64_t nonce = 1001; peer.down.iv.size() == 4 && nonce < 1004; ++nonce) {
        ASSERT_TRUE(layer->write("x", out));
        EXPECT_EQ(std::exchange(out, {}).substr(kHeaderBytes, 8), big_endian(nonce, 8));
    }
}

TEST_P(Records, AKeyOfGcmIsUsedOnlyUpToItsLimit) {
    begin(4);  // two short records
    ASSERT_TRUE(layer->write("a", out) && layer->write("b", out));
    const bool went_on = layer->write("c", out);
    Plains expected = {{kDataType, "a"}, {kDataType, "b"}};
    if (GetParam().aead == Aead::kChaCha20Poly1305) {
        expected.push_back({kDataType, "c"});
    } else if (tls13()) {
        EXPECT_TRUE(layer->write("d", out));
        expected.insert(expected.end(),
                        {{kHandshakeType, key_update(0)}, {kDataType, "c"}, {kDataType, "d"}});
    } else {
        EXPECT_TRUE(!went_on && layer->failure());
    }
    EXPECT_EQ(answers(), expected);
}

TEST_P(Records, SequenceNumbersDoNotWrap) {
    const Flow& flow = peer.up;
    peer.up.sequence = std::numeric_limits<std::uint64_t>::max() - 1;
    Direction sealing(GetParam(), flow.sequence);
    if (tls13()) {
        ASSERT_TRUE(sealing.set_secret(flow.secret));
    } else {
        sealing.set_key(flow.key, flow.iv);
    }
    EXPECT_TRUE(sealing.seal(*crypto, {ContentType::kApplicationData, "last"}, out));
    EXPECT_FALSE(sealing.seal(*crypto, {ContentType::kApplicationData, "too many"}, out));
    layer = RecordLayer::make(crypto, peer.handshake());
    feed(std::exchange(out, {}));
    ++peer.up.sequence;
    send(kDataType, "too many");
    EXPECT_EQ(got, "last");
    EXPECT_TRUE(layer->failure());
}

TEST_P(Records, RecordsWithoutDataAreLimited) {
    for (int round = 0; round < 2; ++round) {
        send(kDataType, "x");
        for (unsigned i = 0; i < kIdleRecordsMax; ++i) {
            send(i % 2 == 0 ? kDataType : kAlertType, i % 2 == 0 ? "" : "\x01\x5A");
        }
        EXPECT_FALSE(layer->failure());
    }
    send(kDataType, "");
    EXPECT_EQ(answers(), Plains{fatal(Alert::kUnexpectedMessage)});
}

TEST_P(Records, NothingIsSentBehindCloseNotify) {
    layer->shutdown(out);
    layer->shutdown(out);
    EXPECT_FALSE(layer->write("late", out));
    send(kDataType, "still heard");
    send(99, "no such type");
    EXPECT_EQ(got, "still heard");
    EXPECT_EQ(answers(), (Plains{{kAlertType, {1, 0}}}));
}

TEST_P(Records, TheSinkMayStopTheFeed) {
    std::string wire = peer.up.seal(kDataType, "one");
    wire += peer.up.seal(kDataType, "two");
    layer->feed(wire, [&](std::string_view data) { return got.append(data).empty(); }, out);
    EXPECT_EQ(got, "one");
    EXPECT_TRUE(layer->write("bye", out));
}

TEST_P(Records, ADirectionLeavesNoSecretBehind) {
    alignas(Direction) std::array<char, sizeof(Direction)> memory{};
    const auto holds = [&](const std::string& secret) {
        return std::string_view(memory.data(), memory.size()).find(secret) !=
               std::string_view::npos;
    };
    auto* direction = new (memory.data()) Direction(GetParam(), 0);
    if (tls13()) {
        ASSERT_TRUE(direction->set_secret(peer.up.secret) && direction->update());
        EXPECT_FALSE(holds(peer.up.secret) || holds(peer.up.key));
        peer.up.update();
    } else {
        direction->set_key(peer.up.key, peer.up.iv);
    }
    EXPECT_TRUE(holds(peer.up.key) && holds(peer.up.iv));
    direction->~Direction();
    EXPECT_FALSE(holds(peer.up.key) || holds(peer.up.iv) || (tls13() && holds(peer.up.secret)));
}

}  // namespace
}  // namespace causeway::tlsrecord
