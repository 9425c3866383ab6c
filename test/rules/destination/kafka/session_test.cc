#include "rules/destination/kafka/session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/random.h"
#include "rules/destination/kafka/shipment.h"
#include "rules/kinds/kinds.h"
#include "test/core/kafka/frames.h"

namespace causeway::rules {
namespace {

using testing::HasSubstr;

// «RFC 7677» §3.
constexpr const char* kNonce = "rOprNGfwEbeRWgbNEkqO";
constexpr const char* kChallenge =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
constexpr const char* kProof =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
    "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
constexpr const char* kServerProof = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

kafka::ApiVersionsResponse versions(kafka::Version min, kafka::Version max) {
    return {.apis = {{0, "", min, max}, {3, "", min, max}, {36, "", 0, 2}}};
}

// The broker's end of a session.
struct Talk {
    explicit Talk(const std::string& mechanism = "")
        : session({"id", mechanism, "user", "pencil"}, "b:1", kNonce) {}

    // The frame that answers the request in the output.
    std::string frame_for(const auto& response) {
        request = kafka::joined(session.take_output());
        std::int32_t size = 0;
        kafka::Reader(request, {})(size, head);
        return kafka::frame_of({head.version, false}, head.correlation_id, response);
    }
    void answer(const auto& response) { session.receive(frame_for(response)); }
    void shake_hands() {
        answer(versions(0, 12));
        answer(kafka::SaslHandshakeResponse{});
    }
    std::string reason() const { return session.fault() != nullptr ? session.fault()->reason : ""; }

    KafkaSession session;
    std::string request;
    kafka::RequestHeader head;
};

TEST(KafkaSettings, AreCheckedWhenTheyAreRead) {
    const auto faulty = [](const std::string& broker, const std::string& topic = "t",
                           const std::string& sasl = "none", const std::string& user = "") {
        const SinkSettings settings{
            {{"topic", topic}, {"sasl", sasl}, {"user", user}, {"password", user}},
            {{"brokers", {"a:1", broker}}},
            {}};
        return find_sink_kind("kafka")->check(settings).value_or(SettingFault{}).key;
    };
    for (const char* odd : {"a", "9092", "a:", ":1", "a:0", "a:65536", "a:1x", "::1:1", "[]:1",
                            "a:1,b:1", "ssl://a:1"}) {
        EXPECT_EQ(faulty(odd), "brokers") << odd;
    }
    EXPECT_EQ(faulty("[::1]:65535", std::string(249, 't'), "plain", "u"), "");
    EXPECT_EQ(faulty("a:1", std::string(250, 't')), "topic");
    EXPECT_EQ(faulty("a:1", "${x}"), "topic");
    EXPECT_EQ(faulty("a:1", "t", "plain"), "sasl");
    EXPECT_EQ(faulty("a:1", "t", "none", "u"), "sasl");
}

TEST(KafkaSession, LogsInAsTheRfcShows) {
    Talk talk("SCRAM-SHA-256");
    talk.shake_hands();
    talk.answer(kafka::SaslAuthenticateResponse{.bytes = kChallenge});
    EXPECT_TRUE(talk.request.ends_with(std::string("n,,n=user,r=") + kNonce));
    EXPECT_FALSE(talk.session.ready());
    talk.answer(kafka::SaslAuthenticateResponse{.bytes = kServerProof, .lifetime_ms = 5});
    EXPECT_TRUE(talk.request.ends_with(kProof));
    EXPECT_TRUE(talk.session.ready());
    EXPECT_EQ(talk.session.lifetime_ms(), 5);
}

TEST(KafkaSession, ABrokerMustKnowThePasswordToo) {
    for (const char* proof : {"", "v=", "v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="}) {
        Talk talk("SCRAM-SHA-256");
        talk.shake_hands();
        talk.answer(kafka::SaslAuthenticateResponse{.bytes = kChallenge});
        talk.answer(kafka::SaslAuthenticateResponse{.bytes = proof});
        EXPECT_THAT(talk.reason(), HasSubstr("does not prove"));
    }
}

TEST(KafkaScram, EscapesTheUserAndRefusesOddChallenges) {
    ScramClient client(ScramDigest::kSha512, "a=b,c", "N");
    EXPECT_EQ(client.first_message(), "n,,n=a=3Db=2Cc,r=N");
    for (const char* odd : {"", "r=N1", "r=M1,s=YQ==,i=4096", "r=N1,s=!,i=4096",
                            "r=N1,s=YQ==,i=", "r=N1,s=YQ==,i=4095", "r=N1,s=YQ==,i=65537"}) {
        EXPECT_FALSE(client.final_message(odd, "p")) << odd;
    }
    EXPECT_FALSE(client.proves_server(""));
    EXPECT_TRUE(client.final_message("r=N1,s=YQ==,i=65536,x=more", "p"));
}

TEST(KafkaSession, TakesTheHighestVersionThatBothHave) {
    for (const auto& [max, taken] : {std::pair(5, 5), std::pair(7, 7), std::pair(13, 8)}) {
        Talk talk;
        talk.answer(versions(3, static_cast<kafka::Version>(max)));
        talk.session.ask(kafka::ProduceRequest{});
        talk.answer(kafka::ProduceResponse{.throttle_ms = 7});
        EXPECT_EQ(talk.head.version, taken);
        kafka::ProduceResponse response;
        ASSERT_TRUE(talk.session.take(response));
        EXPECT_EQ(response.throttle_ms, 7);
    }
    for (const auto& offered : {versions(0, 2), versions(9, 13), kafka::ApiVersionsResponse{}}) {
        Talk talk;
        talk.answer(offered);
        EXPECT_THAT(talk.reason(), HasSubstr("protocol: b:1: it lacks Produce"));
    }
}

TEST(KafkaSession, AnswersAreBounded) {
    for (const std::size_t size : {kKafkaAnswerBytesMax, kKafkaAnswerBytesMax + 1}) {
        Talk talk;
        std::string frame = talk.frame_for(versions(0, 8));
        frame.replace(0, 4, kafka::body_of({}, static_cast<std::int32_t>(size))).resize(4 + size);
        talk.session.receive(frame);
        EXPECT_EQ(talk.session.ready(), size == kKafkaAnswerBytesMax);
    }
    Talk talk;
    talk.answer(versions(0, 8));
    talk.session.receive("x");
    EXPECT_THAT(talk.reason(), HasSubstr("not asked for"));
}

// Changes a few bytes of every fourth frame, and gives it in pieces.
void receive_damaged(KafkaSession& session, std::string frame, Random& random) {
    for (auto changes = random.chance(1, 4) ? random.between(1, 4) : 0; changes > 0; --changes) {
        frame[random.below(frame.size())] =
            static_cast<char>(random.chance(1, 2) ? random.next() : random.below(3) - 1);
    }
    for (std::string_view rest = frame; !rest.empty();) {
        const std::size_t size = random.between(1, rest.size() + 1);
        session.receive(rest.substr(0, size));
        rest.remove_prefix(size);
    }
}

TEST(KafkaSession, DamagedAnswersDoNoHarm) {
    const KafkaSettings settings{"t"};
    const std::vector<Record> records(3, {"id", 1, "key", "body", {}, {}});
    int stored = 0;
    int faults = 0;
    for (std::uint64_t seed = 0; seed < 5'000; ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        Talk talk("PLAIN");
        const auto answer = [&](const auto& response) {
            receive_damaged(talk.session, talk.frame_for(response), random);
        };
        answer(versions(0, static_cast<kafka::Version>(random.between(4, 10))));
        answer(kafka::SaslHandshakeResponse{.mechanisms = {"PLAIN"}});
        answer(kafka::SaslAuthenticateResponse{});
        kafka::MetadataResponse metadata;
        if (talk.session.ready()) {
            talk.session.ask(kafka::MetadataRequest{});
            answer(kafka::MetadataResponse{.brokers = {{1, "b", 1}},
                                           .topics = {{{}, "t", {{{}, 0, 1}, {{}, 1, 1}}}}});
        }
        if (!talk.session.take(metadata)) {
            faults += talk.session.fault() != nullptr ? 1 : 0;
            continue;
        }
        KafkaRoutes routes;
        routes.learn({"t"}, metadata);
        std::vector<DeliveryOutcome> outcomes(records.size());
        KafkaShipment shipment(settings, routes, records, outcomes);
        for (const std::int32_t leader : shipment.leaders()) {
            ASSERT_TRUE(routes.brokers.contains(leader));
            talk.session.ask(shipment.next_request(leader));
            answer(kafka::ProduceResponse{{{"t", {{0}, {.index = 1, .record_errors = {{}}}}}}});
            if (kafka::ProduceResponse response; talk.session.take(response)) {
                shipment.settle(leader, response, talk.session.produce_version());
            }
        }
        stored += outcomes[0].kind == OutcomeKind::kDelivered ? 1 : 0;
    }
    EXPECT_GT(stored, 1'000);
    EXPECT_GT(faults, 1'000);
}

}  // namespace
}  // namespace causeway::rules
