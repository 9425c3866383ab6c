#include "gateway/devices/device_http/translator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>
#include <vector>

#include "core/shadow/topics.h"
#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/mqtt/encode.h"

namespace causeway::device_http {
namespace {

using mqtt::ReasonCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Lines = std::vector<std::string>;

std::string post(const std::string& target, const std::string& body = "x",
                 const std::string& headers = "") {
    return "POST " + target + " HTTP/1.1\r\nHost: h\r\n" + headers +
           "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

std::string batch(std::size_t messages) {
    std::string body;
    while (messages-- != 0) {
        body += std::string(body.empty() ? "[" : ",") + R"({"topic":"t","payload":""})";
    }
    return post("/batch", body + "]");
}

class HttpDevice {
public:
    // The packets in words. All must be sound.
    Lines send(std::string_view bytes) {
        translation::Output out;
        http.take(bytes, 1, out);
        keep_replies(out);
        Lines lines;
        for (std::string_view rest = out.packets; !rest.empty();) {
            const auto decoded = std::get<mqtt::Decoded>(mqtt::decode(rest, {mqtt::Version::k5}));
            rest.remove_prefix(decoded.consumed);
            if (const auto* connect = std::get_if<mqtt::Connect>(&decoded.packet)) {
                lines.push_back("connect " + std::string(connect->client_id) + "|" +
                                std::string(connect->user_name.value_or("-")) + "|" +
                                std::string(connect->password.value_or("-")));
                continue;
            }
            const auto& publish = std::get<mqtt::Publish>(decoded.packet);
            EXPECT_EQ(publish.qos, 1);
            ids.push_back(publish.packet_id);
            lines.push_back(std::string(publish.topic) + "=" + std::string(publish.payload) +
                            (publish.retain ? " retained" : ""));
        }
        return lines;
    }
    void hear(const mqtt::Packet& packet) {
        std::string bytes;
        ASSERT_TRUE(mqtt::encode(packet, mqtt::Version::k5, bytes));
        translation::Output out;
        http.answer(bytes, 1, out);
        keep_replies(out);
    }
    void keep_replies(const translation::Output& out) {
        for (const std::string& one : out.replies) {
            reply += one;
        }
    }
    std::vector<int> statuses() {
        std::vector<int> all;
        constexpr std::string_view kLine = "HTTP/1.1 ";
        for (auto at = reply.find(kLine); at != std::string::npos; at = reply.find(kLine, at + 1)) {
            all.push_back(std::stoi(reply.substr(at + kLine.size(), 3)));
        }
        reply.clear();
        return all;
    }

    Translator http{1U << 20};
    std::string reply;
    std::vector<std::uint16_t> ids;
};

TEST(Translator, ResponsesWaitForTheirPubacksAndKeepTheOrderOfTheRequests) {
    HttpDevice device;
    const std::string login = "Authorization: basic dTpwOnE=\r\n";
    EXPECT_THAT(device.send(post("/topics/a%2Fb/c?qos=0&retain=true", "1", login) +
                            post("/topics/d", "2", login) + post("/topics/+", "3", login)),
                ElementsAre("connect |u|p:q", "a/b/c=1 retained", "d=2"));
    device.hear(mqtt::Connack{});
    device.hear(mqtt::Puback{2, ReasonCode::kNotAuthorized});
    EXPECT_THAT(device.statuses(), IsEmpty());
    EXPECT_FALSE(device.http.is_over());
    device.hear(mqtt::Puback{1});
    EXPECT_THAT(device.statuses(), ElementsAre(200, 403, 400));
    EXPECT_TRUE(device.http.is_over());
}

TEST(Translator, OtherCredentialsAreNotTakenForThoseOfTheConnection) {
    for (const std::string later : {"", "Authorization: Bearer b\r\n"}) {
        HttpDevice device;
        EXPECT_THAT(device.send(post("/topics/t", "1", "Authorization: Bearer a\r\n") +
                                post("/topics/t", "2", later)),
                    ElementsAre("connect |-|a", "t=1"));
        device.hear(mqtt::Puback{1});
        EXPECT_THAT(device.statuses(), ElementsAre(200, 421));
    }
}

TEST(Translator, ASignedNameNeverGivesTheIdOfTheDevicesOwnSession) {
    EXPECT_EQ(connect_of(Login{"p/d;1;2;3", "x"}).client_id, "");
    EXPECT_EQ(connect_of(Login{"p/d/h;1;2;3", "x"}).client_id, "p/d/h");
}

TEST(Translator, TheAnswerToARequestIsItsResponse) {
    HttpDevice device;
    const std::string get = "GET /topics/p/d/$shadow HTTP/1.1\r\nHost: h\r\n\r\n";
    EXPECT_THAT(device.send(get + get),
                ElementsAre("connect |-|-", "p/d/$shadow/get=", "p/d/$shadow/get="));
    std::string answer;
    shadow::encode(shadow::Answer{404, R"({"code":404})"}, answer);
    device.hear(mqtt::Publish{.topic = shadow::kAnswerTopic, .payload = answer});
    device.hear(mqtt::Puback{1});
    device.hear(mqtt::Puback{2});
    EXPECT_THAT(device.reply, HasSubstr(R"({"code":404})"));
    EXPECT_THAT(device.statuses(), ElementsAre(404, 503));
}

TEST(Translator, AnOutcomeThatIsUnknownIsNoRefusal) {
    HttpDevice device;
    device.send(post("/topics/t") + post("/topics/t"));
    device.hear(mqtt::Disconnect{ReasonCode::kUseAnotherServer});
    EXPECT_THAT(device.statuses(), ElementsAre(504));
    EXPECT_TRUE(device.http.is_over());
}

TEST(Translator, ABatchTellsOfEachMessage) {
    HttpDevice device;
    EXPECT_THAT(device.send(post("/batch", R"([{"topic":"a","payload":"aGk=","encoding":"base64"},
                                               {"topic":"b","payload":"","retain":true}])")),
                ElementsAre("connect |-|-", "a=hi", "b= retained"));
    device.hear(mqtt::Puback{1});
    device.hear(mqtt::Puback{2, ReasonCode::kQuotaExceeded});
    EXPECT_THAT(device.reply, HasSubstr(R"("statuses":[200,507])"));
    EXPECT_THAT(device.statuses(), ElementsAre(507));
}

TEST(Translator, NothingOfARequestIsPublishedIfAnyOfItIsWrong) {
    const std::string good = R"([{"topic":"a","payload":""},)";
    const std::pair<std::string, int> cases[] = {
        {"GET /topics/t HTTP/1.1\r\nHost: h\r\n\r\n", 405},
        {post("/v1/publish"), 404},
        {post("/topics/"), 400},
        {post("/topics/a%00"), 400},
        {post("/topics/%FF"), 400},
        {post("/topics/%2"), 400},
        {post("/topics/t?qos=2"), 400},
        {post("/topics/t?expiry_s=0"), 400},
        {post("/topics/t", "x", "Authorization: Digest x\r\n"), 401},
        {post("/topics/t", std::string(1U << 20, 'x')), 413},
        {post("/topics/t", std::string((1U << 20) + 1, 'x')), 413},
        {post("/batch", good + R"({"topic":"#","payload":""}])"), 400},
        {post("/batch", good + R"({"topic":"a","payload":{}}])"), 400},
        {post("/batch", good + R"({"topic":"a","payload":"","\u0000":1}])"), 400},
        {post("/batch", good + R"({"topic":"a","payload":"","expiry_s":4294967296}])"), 400},
        {post("/batch", std::string(500'000, '[') + std::string(500'000, ']')), 400},
        {batch(kBatchMax + 1), 400},
        {std::string("\x10\x0c\0\4MQTT\4\2\0\0\0\0\r\n\r\n", 18), 400}};
    for (const auto& [request, status] : cases) {
        HttpDevice device;
        EXPECT_THAT(device.send(request), IsEmpty()) << request.substr(0, 150);
        EXPECT_THAT(device.statuses(), ElementsAre(status)) << request.substr(0, 150);
        EXPECT_TRUE(device.http.is_over() && !device.http.fault().empty());
    }
}

TEST(Translator, PacketIdsGoRoundAndOnlySoManyAreUnderWay) {
    HttpDevice device;
    const std::string full = batch(kBatchMax);
    for (int turn = 0; turn < 66; ++turn) {
        device.send(full);
        for (const std::uint16_t id : std::exchange(device.ids, {})) {
            device.hear(mqtt::Puback{id});
        }
        ASSERT_THAT(device.statuses(), ElementsAre(200));
    }
    for (std::size_t sent = 0; sent <= Translator::kUnderWayMax; sent += kBatchMax) {
        device.send(full);
    }
    EXPECT_EQ(device.ids.size(), Translator::kUnderWayMax / kBatchMax * kBatchMax);
    EXPECT_THAT(device.http.fault(), HasSubstr("under way"));
}

TEST(Translator, DamagedRequestsInAnyPiecesGiveOnlySoundPackets) {
    const std::string sound = post("/topics/a/b?expiry_s=5", "x",
                                   "Authorization: Basic dTpw\r\nContent-Type: a/b\r\n"
                                   "traceparent: 00\r\n") +
                              batch(2);
    std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a failure must come again
    std::size_t published = 0;
    for (int turn = 0; turn < 3'000; ++turn) {
        std::string bytes = sound;
        bytes[random() % bytes.size()] = static_cast<char>(random());
        const std::size_t cut = random() % bytes.size();
        HttpDevice device;
        device.send(bytes.substr(0, cut));
        device.send(bytes.substr(cut));
        published += device.ids.size();
    }
    EXPECT_GT(published, 1'000U);
}

}  // namespace
}  // namespace causeway::device_http
