#include "gateway/devices/coap/translator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/message/topic.h"
#include "core/shadow/topics.h"
#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/mqtt/encode.h"

namespace causeway::coap {
namespace {

using mqtt::ReasonCode;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;
using Lines = std::vector<std::string>;
using Numbers = std::initializer_list<std::pair<Option, std::uint32_t>>;

// Each step returns, in words, the packets for the session and then the datagrams for the client.
class CoapTranslator : public testing::Test {
protected:
    Message request(std::uint8_t code, std::string_view path, std::string payload = "",
                    Numbers numbers = {}) {
        ++last_id;
        Message message{Type::kConfirmable, code, last_id, std::to_string(last_id)};
        message.payload = std::move(payload);
        for (std::size_t n = 1; const auto level = topic_level(path, n); ++n) {
            message.add(Option::kUriPath, *level);
        }
        for (const auto& [option, number] : numbers) {
            message.add(option, number);
        }
        return message;
    }
    Message part(std::uint32_t number, bool more, std::string payload,
                 std::string_view path = "t") {
        return request(kPut, path, std::move(payload),
                       {{Option::kBlock1, Block{number, more, 0}.value()}});
    }
    Lines send(const Message& message) {
        coap.take(encode(message), now, out);
        return said();
    }
    Lines hear(const mqtt::Packet& packet) {
        std::string bytes;
        EXPECT_TRUE(mqtt::encode(packet, mqtt::Version::k5, bytes));
        coap.answer(bytes, now, out);
        return said();
    }
    Lines at_deadline() {
        now = coap.deadline();
        coap.on_timer(now, out);
        return said();
    }
    Lines acknowledge(Type type = Type::kAck) { return send({type, kEmpty, last.id}); }
    void publish_one() {
        send(request(kPost, "t"));
        hear(mqtt::Connack{});
        ASSERT_THAT(hear(mqtt::Puback{packet_id}), ElementsAre("ACK 204"));
    }
    Lines grant(ReasonCode code = ReasonCode{1}) {
        mqtt::Suback suback{.packet_id = packet_id};
        suback.reason_codes.push_back(code);
        return hear(suback);
    }
    Lines observe(std::string_view filter) {
        send(request(kGet, filter, "", {{Option::kObserve, 0}}));
        Lines granted = grant();
        return granted.empty() ? at_deadline() : granted;
    }
    // For the first observation.
    Lines deliver(std::uint16_t id, std::string_view payload) {
        mqtt::Publish publish{"a/b", id, 1};
        publish.payload = payload;
        publish.properties.subscription_identifiers.push_back(1);
        return hear(publish);
    }
    Lines answer(std::uint16_t status, std::string json) {
        std::string bytes;
        shadow::encode(shadow::Answer{status, std::move(json)}, bytes);
        hear(mqtt::Publish{.topic = shadow::kAnswerTopic, .payload = bytes});
        return hear(mqtt::Puback{packet_id});
    }

    std::string words_of(const mqtt::Packet& packet) {
        if (const auto* connect = std::get_if<mqtt::Connect>(&packet)) {
            return concat("connect ", connect->user_name.value_or("-"), "|",
                          connect->password.value_or("-"));
        }
        if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
            packet_id = publish->packet_id;
            return concat(publish->topic, "=", publish->payload, publish->retain ? " retained" : "",
                          publish->properties.forward.content_type.value_or(""));
        }
        if (const auto* subscribe = std::get_if<mqtt::Subscribe>(&packet)) {
            packet_id = subscribe->packet_id;
            return concat("subscribe ", subscribe->subscriptions.front().filter);
        }
        if (const auto* unsubscribe = std::get_if<mqtt::Unsubscribe>(&packet)) {
            return concat("unsubscribe ", unsubscribe->filters.front());
        }
        const auto* puback = std::get_if<mqtt::Puback>(&packet);
        return puback == nullptr ? "ping" : concat("puback ", puback->packet_id);
    }
    Lines said() {
        constexpr const char* kTypes[] = {"CON ", "NON ", "ACK ", "RST "};
        const translation::Output all = std::exchange(out, {});
        Lines lines;
        for (std::string_view rest = all.packets; !rest.empty();) {
            const auto decoded = std::get<mqtt::Decoded>(mqtt::decode(rest, {mqtt::Version::k5}));
            rest.remove_prefix(decoded.consumed);
            lines.push_back(words_of(decoded.packet));
        }
        for (const std::string& datagram : all.replies) {
            last = decode(datagram).value_or(Message{.payload = "malformed"});
            const int status = last.code / 32 * 100 + last.code % 32;
            const std::string shown = status < 400 ? last.payload : "";
            lines.push_back(concat(kTypes[static_cast<int>(last.type)], status,
                                   shown.empty() ? "" : " ", shown));
        }
        return lines;
    }

    explicit CoapTranslator(bool is_secure = false) : coap(100, is_secure, 1) {}

    Translator coap;
    translation::Output out;
    MonoMs now = 1'000;
    Message last;  // that the client got
    std::uint16_t last_id = 0;
    std::uint16_t packet_id = 0;  // of the last PUBLISH or SUBSCRIBE
};

TEST_F(CoapTranslator, AResponseWaitsForThePuback) {
    Message post = request(kPost, "ps/a/b", "1", {{Option::kContentFormat, 60}});
    for (const char* option : {"u=me", "p=a=b", "retain=true"}) {
        post.add(Option::kUriQuery, option);
    }
    EXPECT_THAT(send(post), ElementsAre("connect me|a=b", "a/b=1 retainedapplication/cbor"));
    EXPECT_THAT(hear(mqtt::Connack{}), IsEmpty());
    EXPECT_THAT(hear(mqtt::Puback{packet_id}), ElementsAre("ACK 204"));
    EXPECT_EQ(last, (Message{Type::kAck, kChanged, post.id, post.token}));
    EXPECT_THAT(send(request(kPost, "a/b")), ElementsAre("ACK 401")) << "it shows no login";
}

TEST_F(CoapTranslator, ARepeatGetsWhatTheFirstGotAndIsPublishedOnce) {
    publish_one();
    Message post = request(kPost, "t", "1");
    EXPECT_THAT(send(post), ElementsAre("t=1"));
    EXPECT_THAT(send(post), IsEmpty());
    hear(mqtt::Puback{packet_id, ReasonCode::kNotAuthorized});
    now += Exchanges::kLifetimeMs - 1;
    EXPECT_THAT(send(post), ElementsAre("ACK 403"));
    post.payload = "2";
    EXPECT_THAT(send(post), ElementsAre("t=2")) << "a client that has restarted has the id again";
    post.payload = "1";
    ++now;
    EXPECT_THAT(send(post), ElementsAre("t=1"));
}

TEST_F(CoapTranslator, ALateResponseFollowsAnEmptyAckAndIsRepeatedFourTimes) {
    const Message post = request(kPost, "t");
    send(post);
    EXPECT_THAT(at_deadline(), ElementsAre("ACK 0"));
    EXPECT_EQ(now, 1'000 + Exchanges::kEmptyAckMs);
    EXPECT_THAT(send(post), ElementsAre("ACK 0"));
    EXPECT_THAT(hear(mqtt::Puback{packet_id}), ElementsAre("CON 204"));
    const Message first = last;
    EXPECT_EQ(first.token, post.token);
    for (MonoMs least = 2'000; least <= 16'000; least *= 2) {
        EXPECT_GE(coap.deadline(), now + least);
        EXPECT_THAT(at_deadline(), SizeIs(1));
        EXPECT_EQ(last, first);
    }
    EXPECT_FALSE(coap.is_over());
    EXPECT_THAT(at_deadline(), IsEmpty());
    EXPECT_TRUE(coap.is_over());
}

TEST_F(CoapTranslator, ARequestWithoutItsResponseIsNeverForgotten) {
    const Message slow = request(kPost, "slow");
    send(slow);
    const std::uint16_t slow_id = packet_id;
    for (std::size_t n = 1; n < Exchanges::kRememberedMax; ++n) {
        publish_one();
    }
    const Message more = request(kPost, "more");
    EXPECT_THAT(send(more), IsEmpty());
    EXPECT_THAT(send(slow), IsEmpty());
    hear(mqtt::Puback{slow_id});
    EXPECT_THAT(send(more), ElementsAre("more="));
}

TEST_F(CoapTranslator, OnlyWantedResponsesAreSent) {
    publish_one();
    send(request(kPost, "t", "", {{Option::kNoResponse, 2}}));
    EXPECT_THAT(hear(mqtt::Puback{packet_id}), ElementsAre("ACK 0"));
    Message post = request(kPost, "t", "", {{Option::kNoResponse, 2}});
    post.type = Type::kNonConfirmable;
    send(post);
    EXPECT_THAT(hear(mqtt::Puback{packet_id}), IsEmpty());
    ++post.id;
    send(post);
    EXPECT_THAT(hear(mqtt::Puback{packet_id, ReasonCode::kQuotaExceeded}), ElementsAre("NON 503"));
}

TEST_F(CoapTranslator, AWrongRequestIsRefusedAndTheClientStays) {
    publish_one();
    const std::pair<Message, std::string> cases[] = {
        {request(kPost, "t", "", {{Option{61}, 1}}), "ACK 402"},
        {request(kPost, "t", "", {{Option::kProxyScheme, 1}}), "ACK 505"},
        {request(kPost, "t", "", {{Option::kUriQuery, 'x'}}), "ACK 400"},
        {request(kPost, "t", "", {{Option::kBlock1, 7}}), "ACK 400"},
        {request(kPost, "t", "", {{Option::kBlock2, 1U << 24}}), "ACK 400"},
        {request(kPost, "a/+"), "ACK 400"},
        {request(kPost, "\xFF"), "ACK 400"},
        {request(kPost, "ps"), "ACK 400"},
        {request(kPost, "t", std::string(100, 'x')), "ACK 413"},
        {request(kGet, "a/+"), "ACK 400"},
        {request(kPost, "$retained", "t"), "ACK 400"},
        {request(4, "t"), "ACK 405"},
        {request(kGet, "p/d/$shadow", "", {{Option::kBlock2, 16}}), "ACK 408"},
        {request(kGet, "a/#/b", "", {{Option::kObserve, 0}}), "ACK 400"},
        {request(kGet, "\xFF", "", {{Option::kObserve, 0}}), "ACK 400"},
        {request(kGet, "$share/g/t", "", {{Option::kObserve, 0}}), "ACK 400"},
        {request(kContent, "t"), "RST 0"},
        {Message{}, "RST 0"}};
    for (const auto& [message, reply] : cases) {
        EXPECT_THAT(send(message), ElementsAre(reply)) << message.id;
    }
    EXPECT_THAT(send(request(kPost, "t", "1", {{Option{62}, 1}})), ElementsAre("t=1"));
}

TEST_F(CoapTranslator, BlocksAreAskedForOnlyBehindTheLoginAndPublishedAsOne) {
    const std::string piece(16, 'a');
    EXPECT_THAT(send(part(0, true, piece)), ElementsAre("connect -|-"));
    EXPECT_THAT(hear(mqtt::Connack{}), ElementsAre("ACK 231"));
    EXPECT_EQ(coap.held_bytes(), 16U);
    EXPECT_THAT(send(part(1, false, "b")), ElementsAre("t=" + piece + "b"));
    EXPECT_THAT(hear(mqtt::Puback{packet_id}), ElementsAre("ACK 204"));
    EXPECT_EQ(last.number(Option::kBlock1), 16U);
}

TEST_F(CoapTranslator, AWrongBlockEndsItsPayload) {
    const std::string piece(16, 'a');
    publish_one();
    const std::pair<Message, std::string> cases[] = {{part(2, false, "x"), "ACK 408"},
                                                     {part(1, true, "x"), "ACK 400"},
                                                     {part(1, false, piece + "x"), "ACK 400"}};
    for (const auto& [message, reply] : cases) {
        send(part(0, true, piece));
        EXPECT_THAT(send(message), ElementsAre(reply));
        EXPECT_THAT(send(part(1, false, "x")), ElementsAre("ACK 408"));
    }
    for (std::uint32_t number = 0; number <= 6; ++number) {
        EXPECT_THAT(send(part(number, true, piece)),
                    ElementsAre(number < 6 ? "ACK 231" : "ACK 413"));
    }
    EXPECT_EQ(last.number(Option::kSize1), 100U);
    EXPECT_EQ(coap.held_bytes(), 0U);
}

TEST_F(CoapTranslator, PayloadsWithTagsOrTopicsOfTheirOwnAreKeptApart) {
    publish_one();
    const auto tagged = [this](std::uint32_t number, char tag, std::string_view path) {
        Message message = part(number, number == 0, std::string(16, tag), path);
        message.add(Option::kRequestTag, std::string(1, tag));
        return send(message);
    };
    for (const auto& [tag, path] : {std::pair('a', "t"), {'b', "t"}, {'a', "u"}}) {
        EXPECT_THAT(tagged(0, tag, path), ElementsAre("ACK 231"));
    }
    for (const auto& [tag, path] : {std::pair('b', "t"), {'a', "u"}, {'a', "t"}}) {
        EXPECT_THAT(tagged(1, tag, path), ElementsAre(concat(path, "=", std::string(32, tag))));
    }
    for (char tag = 'a'; tag <= 'm'; ++tag) {
        EXPECT_THAT(tagged(0, tag, "t"), ElementsAre(tag < 'm' ? "ACK 231" : "ACK 429"));
    }
}

TEST_F(CoapTranslator, WithoutTagsANewPayloadEndsTheOneBeforeAndGetsAnotherSize) {
    publish_one();
    const auto large = [this](std::uint32_t number, char letter) {
        return send(request(kPut, "t", std::string(32, letter),
                            {{Option::kBlock1, Block{number, number == 0, 1}.value()}}));
    };
    large(0, 'a');
    EXPECT_THAT(large(0, 'b'), ElementsAre("ACK 231"));
    EXPECT_EQ(last.number(Option::kBlock1), (Block{0, true, 0}.value()));
    EXPECT_THAT(large(1, 'a'), ElementsAre("ACK 408"));
    EXPECT_THAT(send(part(2, false, "b")), ElementsAre("t=" + std::string(33, 'b')));
    large(0, 'c');
    EXPECT_THAT(large(0, 'd'), ElementsAre("ACK 429")) << "no size is left";
    EXPECT_THAT(send(part(2, false, "c")), ElementsAre("ACK 408"));
    now += Uploads::kNextBlockMs;
    large(0, 'e');
    EXPECT_THAT(large(1, 'e'), ElementsAre("t=" + std::string(64, 'e')));
}

TEST_F(CoapTranslator, ARenewalIsAnsweredWithTheRetainedMessage) {
    Message get = request(kGet, "a/b", "", {{Option::kObserve, 0}});
    mqtt::Publish retained{"a/b", 7, 1, true};
    retained.payload = "kept";
    retained.properties.subscription_identifiers.push_back(1);
    for (; get.id < 3; ++get.id) {
        send(get);
        EXPECT_THAT(grant(), IsEmpty());
        EXPECT_THAT(hear(retained), ElementsAre("puback 7", "ACK 205 kept"));
        EXPECT_EQ(last.number(Option::kMaxAge), 300U);
        EXPECT_TRUE(last.number(Option::kObserve));
    }
}

TEST_F(CoapTranslator, AShadowIsReadOnceForAllChangesThatCameMeanwhile) {
    EXPECT_THAT(observe("p/d/$shadow"), ElementsAre("p/d/$shadow/get="));
    EXPECT_THAT(deliver(1, ""), ElementsAre("puback 1"));
    EXPECT_THAT(deliver(2, ""), ElementsAre("puback 2"));
    EXPECT_THAT(answer(404, "none"), ElementsAre("p/d/$shadow/get=", "ACK 205 {}"));
    EXPECT_THAT(answer(200, "new"), ElementsAre("CON 205 new"));
    EXPECT_THAT(acknowledge(), IsEmpty());
    deliver(3, "");
    EXPECT_THAT(hear(mqtt::Puback{packet_id}),
                ElementsAre("unsubscribe p/d/$shadow/+/accepted", "CON 503"));
}

TEST_F(CoapTranslator, AnAddressThatBeginsNoLoginIsNotKept) {
    EXPECT_THAT(send(request(kPost, "t", "", {{Option::kUriQuery, 'x'}})), ElementsAre("ACK 400"));
    EXPECT_TRUE(coap.is_over());
}

TEST_F(CoapTranslator, ARequestBehindALostNotificationKeepsNoClientForEver) {
    observe("a/b");
    deliver(1, "x");
    observe("p/d/$shadow");
    answer(200, "{}");
    for (int timers = 0; timers < 10 && !coap.is_over(); ++timers) {
        at_deadline();
    }
    EXPECT_TRUE(coap.is_over());
}

class SecureCoapTranslator : public CoapTranslator {
protected:
    SecureCoapTranslator() : CoapTranslator(true) {}
};

TEST_F(SecureCoapTranslator, AClientThatSleepsLosesItsObservationsAndKeepsItsKeys) {
    observe("a/+");
    const MonoMs heard_at = now;
    deliver(1, "x");
    for (int repeats = 0; repeats < 4; ++repeats) {
        at_deadline();
    }
    EXPECT_THAT(at_deadline(), ElementsAre("unsubscribe a/+", "puback 1", "NON 503"));
    EXPECT_EQ(coap.deadline(), heard_at + Translator::kSecureIdleMs);
    coap.keep_for(86'400);
    EXPECT_EQ(coap.deadline(), heard_at + 86'400'000);
    EXPECT_FALSE(coap.is_over());
}

TEST_F(CoapTranslator, AShadowComesInTheResponseAndInBlocks) {
    publish_one();
    const auto get = [this](std::uint32_t number) {
        return send(request(kGet, "p/d/$shadow", "", {{Option::kBlock2, number << 4U}}));
    };
    EXPECT_THAT(get(0), ElementsAre("p/d/$shadow/get="));
    EXPECT_THAT(answer(200, "0123456789abcdefgh"), ElementsAre("ACK 205 0123456789abcdef"));
    EXPECT_EQ(last.number(Option::kBlock2), 8U);
    const auto etag = last.number(Option::kEtag);
    EXPECT_THAT(get(1), ElementsAre("ACK 205 gh"));
    EXPECT_EQ(last.number(Option::kBlock2), 16U);
    EXPECT_TRUE(etag && etag == last.number(Option::kEtag));
    EXPECT_THAT(get(2), ElementsAre("ACK 402"));
    send(request(kPost, "p/d/$shadow/update", "{}"));
    EXPECT_THAT(answer(409, "{}"), ElementsAre("ACK 409"));
    get(0);
    EXPECT_THAT(hear(mqtt::Puback{packet_id}), ElementsAre("ACK 503")) << "it has no answer";
}

TEST_F(CoapTranslator, NotificationsGoOneByOneUntilAReset) {
    send(request(kGet, "a/+", "", {{Option::kObserve, 0}}));
    EXPECT_THAT(deliver(7, "1"), IsEmpty());
    EXPECT_THAT(grant(), ElementsAre("ACK 205", "CON 205 1"));
    const Message first = last;
    EXPECT_EQ(first.token, "1");
    EXPECT_THAT(first.options, testing::Contains(Message::Field{Option::kLocationPath, "b"}));
    EXPECT_THAT(deliver(8, "2"), IsEmpty());
    EXPECT_THAT(deliver(9, "3"), IsEmpty());
    EXPECT_THAT(send({Type::kAck, kEmpty, static_cast<std::uint16_t>(first.id + 1)}), IsEmpty());
    EXPECT_THAT(acknowledge(), ElementsAre("puback 7", "CON 205 2"));
    EXPECT_GT(last.number(Option::kObserve), first.number(Option::kObserve));
    EXPECT_THAT(acknowledge(Type::kReset), ElementsAre("unsubscribe a/+", "puback 8", "puback 9"));
    EXPECT_EQ(coap.queued_bytes(), 0U);
}

TEST_F(CoapTranslator, ANotificationWaitsForTheBlocksOfTheOneBefore) {
    const std::string large = std::string(1024, 'x') + "y";
    observe("a/b");
    deliver(1, large);
    deliver(2, large);
    deliver(3, "z");
    EXPECT_THAT(acknowledge(), IsEmpty());
    EXPECT_THAT(send(request(kGet, "a/b", "", {{Option::kBlock2, Block{1}.value()}})),
                ElementsAre("puback 1", "ACK 205 y", StartsWith("CON 205 xxx")));
    acknowledge();
    EXPECT_EQ(coap.deadline(), now + Observations::kBlocksMs);
    EXPECT_THAT(at_deadline(), ElementsAre("puback 2", "CON 205 z"));
}

TEST_F(CoapTranslator, ARequestInAnAckIsTakenOnceAsGoCoapNeeds) {
    observe("a/b");
    deliver(1, std::string(1024, 'x') + "y");
    Message ack = request(kGet, "a/b", "", {{Option::kBlock2, Block{1}.value()}});
    ack.type = Type::kAck;
    ack.id = last.id;
    EXPECT_THAT(send(ack), ElementsAre("puback 1", "CON 205 y"));
    EXPECT_EQ(last.token, ack.token);
    EXPECT_THAT(send(ack), IsEmpty());
}

TEST_F(CoapTranslator, AnObservationThatIsRefusedOrCancelledIsNone) {
    send(request(kGet, "a/b", "", {{Option::kObserve, 0}}));
    EXPECT_THAT(grant(ReasonCode::kNotAuthorized), ElementsAre("ACK 403"));
    EXPECT_THAT(deliver(1, "x"), ElementsAre("puback 1"));
    observe("c");
    Message cancel = request(kGet, "c", "", {{Option::kObserve, 1}});
    cancel.token = last.token;
    EXPECT_THAT(send(cancel), ElementsAre("unsubscribe c", "ACK 205"));
    EXPECT_EQ(last.find(Option::kObserve), nullptr);
}

TEST_F(CoapTranslator, TheEndOfTheSessionIsToldToAllThatWait) {
    observe("a/b");
    send(request(kPost, "t"));
    EXPECT_THAT(hear(mqtt::Disconnect{ReasonCode::kUseAnotherServer}),
                ElementsAre("ACK 504", "NON 503"));
    EXPECT_TRUE(coap.is_over());
}

TEST_F(CoapTranslator, ARefusedLoginSaysWhenToComeBack) {
    send(part(0, true, std::string(16, 'a')));
    mqtt::Connack connack{.reason_code = ReasonCode::kServerBusy};
    connack.properties.user_properties.push_back({"retry-after", "7"});
    EXPECT_THAT(hear(connack), ElementsAre("ACK 503"));
    EXPECT_EQ(last.number(Option::kMaxAge), 7U);
    EXPECT_TRUE(coap.is_over());
}

TEST_F(CoapTranslator, ASilentClientIsForgotten) {
    publish_one();
    EXPECT_EQ(coap.deadline(), now + Translator::kIdleMs);
    EXPECT_THAT(at_deadline(), IsEmpty());
    EXPECT_TRUE(coap.is_over());
}

TEST_F(CoapTranslator, ASilentObserverIsPinged) {
    observe("a/b");
    EXPECT_THAT(at_deadline(), ElementsAre("CON 0"));
    EXPECT_THAT(acknowledge(Type::kReset), IsEmpty());
    EXPECT_EQ(coap.deadline(), now + Translator::kIdleMs);
    EXPECT_THAT(deliver(1, "x"), ElementsAre("CON 205 x"));
}

TEST_F(CoapTranslator, AProvenClientIsLoggedInAndKeptAliveWithoutARequest) {
    coap.on_proven(now);
    EXPECT_THAT(at_deadline(), ElementsAre("connect -|-"));
    mqtt::Connack connack;
    connack.properties.server_keep_alive_s = 10;
    hear(connack);
    EXPECT_EQ(coap.deadline(), now + 5'000);
    EXPECT_THAT(at_deadline(), ElementsAre("ping"));
}

}  // namespace
}  // namespace causeway::coap
