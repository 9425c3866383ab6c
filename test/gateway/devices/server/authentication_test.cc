// CONNECTs of devices over real sockets, with a registry in the hands of the test: what waits for
// an answer and what does not, and what a change does to who is there.
#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/io/timer.h"
#include "gateway/devices/server/gateway.h"
#include "test/gateway/devices/server/client.h"
#include "test/gateway/devices/server/fake_registry.h"
#include "test/gateway/devices/server/running_gateway.h"
#include "test/gateway/devices/server/scram_client.h"

namespace causeway::net {
namespace authentication_test {

using namespace std::string_literals;

const std::string kSecret = "MDEyMzQ1Njc4OWFiY2RlZg==";
constexpr std::uint64_t kNow = 1'700'000'000;

auth::Product product() {
    auth::Product one;
    one.name = "thermo";
    one.auth.add(auth::Scheme::kHmac);
    one.auth.add(auth::Scheme::kPassword);
    one.auth.add(auth::Scheme::kScram);
    one.auth.add(auth::Scheme::kJwt);
    one.permissions = {{true, true, false, 0b111, std::nullopt, {"${product}/${device}/up"}},
                       {true, false, true, 0b111, std::nullopt, {"${product}/${device}/down"}}};
    return one;
}

auth::Device device(const std::string& name = "d1") {
    auth::Device one;
    one.product = "thermo";
    one.name = name;
    one.secrets = {{kSecret, 0}};
    return one;
}

// CONNECT of 5.0, signed. `name`: perhaps with a tail.
std::string connect(const std::string& name = "d1", const std::string& properties = "") {
    const std::string user = "thermo/" + name + ";0;x;1700000600";
    const std::string password =
        to_hex(crypto::hmac(crypto::Digest::kSha256, *from_base64(kSecret), user)) + ";hmacsha256";
    return packet(0x10, text("MQTT") + "\5\xC2\0\0"s + static_cast<char>(properties.size()) +
                            properties + text("thermo/" + name) + text(user) + text(password));
}

std::string publish(const std::string& topic) { return packet(0x32, text(topic) + "\0\7\0x"s); }

// PUBACKs of publish().
const std::string kNoSubscriber = "\x40\3\0\7\x10"s;
const std::string kNotAuthorized = "\x40\3\0\7\x87"s;

class AuthenticationTest : public RunningGateway {
protected:
    void SetUp() override {
        options.shard.auth.wall_s = [] { return kNow; };
        options.shard.auth.make_registry = [this](io::Loop& loop, Submitter&) {
            auto made = std::make_unique<FakeRegistry>(loop);
            registry = made.get();
            registry->put(product());
            registry->put(device());
            return made;
        };
        ListenerOptions& listener = options.listeners.emplace_back();
        listener.policy.schemes = product().auth;
    }
    // Runs on the gateway's loop and waits for it.
    template <typename Work>
    void there(Work work) {
        std::atomic<bool> done = false;
        registry->loop.post([&] {
            work();
            done = true;
        });
        while (!done) {
            std::this_thread::yield();
        }
    }
    // CONNACK's code.
    int come(const std::string& bytes, std::size_t at = 0) {
        Client client(port(at));
        client.send(bytes);
        return code_of(client);
    }
    static int code_of(Client& client) {
        const std::string head = client.receive(4);
        return head.size() < 4 ? -1 : static_cast<unsigned char>(head[3]);
    }
    // The rest of CONNACK, whose code was read.
    static void online(Client& client) {
        const std::string head = client.receive(4);
        ASSERT_EQ(head.size(), 4U);
        ASSERT_EQ(head[3], 0);
        client.receive(static_cast<std::size_t>(head[1]) - 2);
    }

    void until_denied(auth::Denial denial, std::uint64_t count) {
        while (status().auth.denied[static_cast<std::size_t>(denial)] != count) {
            std::this_thread::yield();
        }
    }

    FakeRegistry* registry = nullptr;
};

TEST_F(AuthenticationTest, AWaitingConnectHoldsUpNobodyElse) {
    options.listeners.emplace_back().policy.anonymous = true;
    start();
    registry->held = true;
    Client waits(port());
    waits.send(connect() + publish("thermo/d1/up"));
    while (registry->finds == 0) {
        std::this_thread::yield();
    }
    Client other(port(1));
    other.connect("other");
    other.publish("t", "x");
    there([this] { registry->answer(); });
    online(waits);
    EXPECT_EQ(waits.receive(5), kNoSubscriber);
}

TEST_F(AuthenticationTest, NobodyKnowsIsNoAnswer) {
    start();
    there([this] { registry->down = true; });
    EXPECT_EQ(come(connect()), 0x88);
    there([this] { registry->down = false; });
    EXPECT_EQ(come(connect()), 0);
    EXPECT_EQ(come(connect("nobody")), 0x86);
}

TEST_F(AuthenticationTest, AClientThatGoesWhileItWaitsLeavesNothing) {
    start();
    registry->held = true;
    {
        Client gone(port());
        gone.send(connect());
        while (registry->finds == 0) {
            std::this_thread::yield();
        }
    }
    registry->held = false;
    there([this] { registry->answer(); });
    EXPECT_EQ(come(connect()), 0);
}

TEST_F(AuthenticationTest, AChangeDuringTheLookupIsSeen) {
    start();
    registry->held = true;
    Client client(port());
    client.send(connect());
    while (registry->finds == 0) {
        std::this_thread::yield();
    }
    there([this] {
        registry->answer();  // enabled
    });
    online(client);
    // And one whose answer is older than the change.
    Client late(port());
    late.send(connect());
    while (registry->finds == 1) {
        std::this_thread::yield();
    }
    there([this] {
        // Here, behind find(): it would see the change of mind, and answer before the change.
        registry->held = false;
        auth::Device off = device();
        off.enabled = false;
        registry->put(off);
    });
    there([this] { registry->answer(); });
    EXPECT_EQ(code_of(late), 0x87);
}

TEST_F(AuthenticationTest, ABanDuringTheLookupIsSeen) {
    start();
    registry->held = true;
    Client client(port());
    client.send(connect());
    while (registry->finds == 0) {
        std::this_thread::yield();
    }
    there([this] {
        registry->ban({auth::Ban::Kind::kDevice, "thermo/d1", 0});
        registry->answer();
    });
    EXPECT_EQ(code_of(client), 0x8A);
}

TEST_F(AuthenticationTest, ASecretNewerThanTheCacheIsTaken) {
    start();
    const auto remember = [this](const auth::Device& old) {
        there([this, old] {
            registry->stale.emplace();
            registry->stale->status = auth::DeviceLookup::Status::kFound;
            registry->stale->device = std::make_shared<auth::Device>(old);
        });
    };
    auth::Device old = device();
    old.secrets = {{"MDEyMzQ1Njc4OWFiY2RlZmdo", 0}};
    remember(old);
    EXPECT_EQ(come(connect()), 0);
    EXPECT_EQ(registry->finds, 1);
    remember(device());
    EXPECT_EQ(come(connect()), 0);
    EXPECT_EQ(registry->finds, 1);  // what the cache proves is proven
    there([this, old] { registry->put(old); });
    there([this] { registry->stale.reset(); });
    EXPECT_EQ(come(connect()), 0x86);
}

TEST_F(AuthenticationTest, ADisabledDeviceIsClosed) {
    start();
    Client client(port());
    client.send(connect());
    online(client);
    Client steady(port());
    there([this] { registry->put(device("d2")); });
    steady.send(connect("d2"));
    online(steady);
    there([this] {
        auth::Device off = device();
        off.enabled = false;
        registry->put(off);
    });
    EXPECT_EQ(client.receive_rest(), "\xE0\1\x98"s);
    steady.send("\xC0\0"s);
    EXPECT_EQ(steady.receive(2), "\xD0\0"s);
}

TEST_F(AuthenticationTest, WhoIsInStaysInWhileNobodyKnows) {
    start();
    Client client(port());
    client.send(connect());
    online(client);
    const int before = registry->finds;
    there([this] {
        registry->down = true;
        registry->devices.clear();
        registry->lose_track();
    });
    while (registry->finds < before + 2) {  // asked, and asked again
        std::this_thread::yield();
    }
    client.send("\xC0\0"s);
    EXPECT_EQ(client.receive(2), "\xD0\0"s);
    there([this] { registry->down = false; });
    EXPECT_EQ(client.receive_rest(), "\xE0\1\x98"s);
}

TEST_F(AuthenticationTest, PermissionsOfAProductFollowIt) {
    start();
    Client client(port());
    client.send(connect());
    online(client);
    client.send(publish("thermo/d1/up") + publish("thermo/d1/other"));
    // What is not allowed is answered at once.
    EXPECT_EQ(client.receive(10), kNotAuthorized + kNoSubscriber);
    there([this] {
        auth::Product other = product();
        other.permissions.clear();
        registry->put(other);
    });
    std::string code;
    do {
        client.send(publish("thermo/d1/up"));
        code = client.receive(5);
    } while (code == kNoSubscriber);
    EXPECT_EQ(code, kNotAuthorized);
}

TEST_F(AuthenticationTest, AProductHasSoManyPlaces) {
    start();
    there([this] {
        auth::Product small = product();
        small.limits.connections_max = 1;
        registry->put(small);
        registry->put(device("d2"));
    });
    Client client(port());
    client.send(connect());
    online(client);
    EXPECT_EQ(come(connect("d2")), 0x97);
    client.send("\xE0\0"s);
    client.receive_rest();
    while (come(connect("d2")) != 0) {
        std::this_thread::yield();
    }
}

TEST_F(AuthenticationTest, AnonymousClientsMayNotTakeADevicesName) {
    options.listeners.emplace_back().policy.anonymous = true;
    start();
    const auto as = [](const std::string& client_id) {
        return packet(0x10, text("MQTT") + "\5\2\0\0\0"s + text(client_id));
    };
    EXPECT_EQ(come(as("thermo/d1"), 1), 0x85);
    EXPECT_EQ(come(as("plant/d1"), 1), 0);
    EXPECT_EQ(come(as("thermo/d1"), 0), 0x87);
}

TEST_F(AuthenticationTest, ABanClosesWhoIsNoDeviceAndWaitsInTheQueue) {
    options.listeners.emplace_back().policy.anonymous = true;
    options.shard.admission.connects_in_flight_max = 1;
    options.shard.limits.connect_timeout_s = 600;
    core_held = true;
    start();
    Client first(port());
    first.send(connect());
    until(&ShardStatus::connects_in_flight, 1);
    Client banned(port(1));
    banned.send(packet(0x10, text("MQTT") + "\5\2\0\0\0"s + text("panel")));
    until(&ShardStatus::connect_queue, 1);
    there([this] { registry->ban({auth::Ban::Kind::kClientId, "panel", 0}); });
    until(&ShardStatus::connect_queue, 0);
    core_held = false;
    EXPECT_EQ(banned.receive_rest(), "");
}

TEST_F(AuthenticationTest, ABanClosesWhoIsNoDevice) {
    options.listeners.emplace_back().policy.anonymous = true;
    start();
    const auto as = [](const std::string& client_id) {
        return packet(0x10, text("MQTT") + "\5\2\0\0\0"s + text(client_id));
    };
    Client banned(port(1));
    banned.send(as("panel"));
    online(banned);
    Client other(port(1));
    other.send(as("plant/d7"));
    online(other);
    Client steady(port(1));
    steady.send(as("steady"));
    online(steady);
    there([this] { registry->ban({auth::Ban::Kind::kClientId, "panel", 0}); });
    EXPECT_EQ(banned.receive_rest(), "\xE0\1\x98"s);
    // A product that is new claims the names of its devices.
    there([this] {
        auth::Product plant = product();
        plant.name = "plant";
        registry->put(plant);
    });
    EXPECT_EQ(other.receive_rest(), "\xE0\1\x98"s);
    steady.send("\xC0\0"s);
    EXPECT_EQ(steady.receive(2), "\xD0\0"s);
}

TEST_F(AuthenticationTest, AClientIsNotKeptOutInItsName) {
    options.shard.auth.flapping = {2, 60'000, 60'000};
    start();
    std::string wrong = connect();
    wrong[wrong.size() - 20] = wrong[wrong.size() - 20] == '0' ? '1' : '0';
    for (int i = 0; i < 5; ++i) {
        EXPECT_EQ(come(wrong), 0x86);
    }
    EXPECT_EQ(come(connect()), 0);
    EXPECT_EQ(come(connect()), 0);
    EXPECT_EQ(come(connect()), 0x9F);
}

TEST_F(AuthenticationTest, GuessesArePunishedByAddressAndForgotten) {
    options.shard.auth.identity_failures = {2, 60'000, 60'000};
    start();
    there([this] { registry->put(device("d2")); });
    std::string wrong = connect();
    wrong[wrong.size() - 20] = wrong[wrong.size() - 20] == '0' ? '1' : '0';
    EXPECT_EQ(come(wrong), 0x86);
    EXPECT_EQ(come(connect()), 0);  // which forgives
    EXPECT_EQ(come(wrong), 0x86);
    EXPECT_EQ(come(wrong), 0x86);
    EXPECT_EQ(come(wrong), 0x86);
    EXPECT_EQ(come(connect()), 0x9F);
    EXPECT_EQ(come(connect("d2")), 0);
}

// --- what one device, and who pretends to be one, can take ------------------------------------

// Else it could leave as many sessions behind as the set has room for.
TEST_F(AuthenticationTest, SessionsBesideADevicesOwnAreFewAndEndWithTheirConnections) {
    start();
    const std::string expiry = "\x11\0\0\x0E\x10"s;  // an hour
    std::vector<std::unique_ptr<Client>> clients;
    for (int i = 0; i < 8; ++i) {
        Client& client = *clients.emplace_back(std::make_unique<Client>(port()));
        client.send(connect("d1/" + std::to_string(i), expiry));
        const std::string head = client.receive(5);
        ASSERT_EQ(head[3], 0);
        const std::string properties = client.receive(static_cast<std::size_t>(head[4]));
        EXPECT_NE(properties.find("\x11\0\0\0\0"s), std::string::npos) << "told so";
    }
    EXPECT_EQ(come(connect("d1/8")), 0x97);
    there([this] { registry->put(device("d2")); });
    EXPECT_EQ(come(connect("d2/x")), 0);
    // Its own is not one of them, and stays as long as it asks.
    Client own(port());
    own.send(connect("d1", expiry));
    const std::string head = own.receive(5);
    ASSERT_EQ(head[3], 0);
    EXPECT_EQ(own.receive(static_cast<std::size_t>(head[4])).find('\x11'), std::string::npos);
    clients.pop_back();
    while (come(connect("d1/8")) != 0) {
        std::this_thread::yield();
    }
}

// Whose link broke off without a word comes back to his own session, not beside it.
TEST_F(AuthenticationTest, AClientIdThatIsThereTakesNoFurtherPlace) {
    start();
    std::vector<std::unique_ptr<Client>> clients;
    for (const int name : {0, 1, 2, 3, 4, 5, 6, 7, 3, 3}) {
        Client& client = *clients.emplace_back(std::make_unique<Client>(port()));
        client.send(connect("d1/" + std::to_string(name)));
        ASSERT_EQ(code_of(client), 0) << clients.size();
    }
    EXPECT_EQ(come(connect("d1/8")), 0x97);
}

TEST(ProductCounts, EachClientIdThatIsAssignedIsAnother) {
    identity::ProductCounts counts;
    std::vector<std::unique_ptr<identity::ProductCounts::Further>> there;
    for (std::size_t i = 0; i < identity::ProductCounts::kFurtherMax; ++i) {
        there.push_back(counts.enter_further("thermo/d1", ""));
        ASSERT_NE(there.back(), nullptr);
    }
    EXPECT_EQ(counts.enter_further("thermo/d1", ""), nullptr);
    EXPECT_NE(counts.enter_further("thermo/d2", ""), nullptr);
    there.pop_back();
    EXPECT_NE(counts.enter_further("thermo/d1", "thermo/d1/x"), nullptr);
}

TEST_F(AuthenticationTest, AWillTellsNothingBeforeTheProof) {
    start();
    for (const char* name : {"thermo/d1", "thermo/nobody"}) {
        Client client(port());
        ScramClient scram(client, name, kSecret);
        scram.begin("forbidden");
        EXPECT_TRUE(scram.asked()) << name;
        EXPECT_EQ(scram.finish(), name == "thermo/d1"s ? 0x87 : 0x86) << name;
    }
    Client client(port());
    ScramClient scram(client, "thermo/d1", kSecret);
    scram.begin("thermo/d1/up");
    ASSERT_TRUE(scram.asked());
    EXPECT_EQ(scram.finish(), 0);
}

TEST_F(AuthenticationTest, AScramThatIsNotFinishedIsAFailure) {
    options.shard.auth.identity_failures = {2, 60'000, 60'000};
    start();
    for (std::uint64_t i = 1; i <= 3; ++i) {
        {
            Client client(port());
            ScramClient scram(client, "thermo/d1", kSecret);
            scram.begin();
            ASSERT_TRUE(scram.asked());
        }
        until_denied(auth::Denial::kBadCredentials, i);
    }
    EXPECT_EQ(come(connect()), 0x9F);
}

// Who is in the queue when its time is over has its CONNECT refused, and this one's is gone.
TEST_F(AuthenticationTest, AScramThatHadItsTurnIsNotInTheQueueAnyMore) {
    options.shard.admission.connects_in_flight_max = 1;
    options.shard.limits.connect_timeout_s = 600;
    core_held = true;
    start();
    Client first(port());
    first.send(connect());
    until(&ShardStatus::connects_in_flight, 1);
    Client client(port());
    ScramClient scram(client, "thermo/d1", kSecret);
    std::thread begins([&] { scram.begin(); });
    until(&ShardStatus::connect_queue, 1);
    core_held = false;
    until(&ShardStatus::online, 1);
    begins.join();
    ASSERT_TRUE(scram.asked());
    EXPECT_EQ(status().connect_queue, 0U);
    EXPECT_EQ(status().half_open, 1U);
    EXPECT_EQ(scram.finish(), 0);
}

// Else who fills the workers' queue would never be kept out for it.
TEST_F(AuthenticationTest, APasswordWhoseClientIsGoneBeforeItsAnswerIsAGuess) {
    options.shard.limits.connect_timeout_s = 1;
    start();
    there([this] {
        auth::Device slow = device();  // more than a second of work
        slow.passwords.assign(
            40, {"$scrypt$ln=14,r=8,p=1$bm9ib2R5bm9ib2R5bm9ib2Q$" + std::string(43, 'A'), 0});
        registry->put(slow);
    });
    Client client(port());
    client.send(packet(0x10, text("MQTT") + "\5\xC2\0\0\0"s + text("thermo/d1") +
                                 text("thermo/d1") + text("guess")));
    client.receive_rest();  // after its second
    until_denied(auth::Denial::kBadCredentials, 1);
}

TEST_F(AuthenticationTest, AClientThatComesAndGoesIsKeptOutWithScramToo) {
    options.shard.auth.flapping = {2, 60'000, 60'000};
    start();
    for (const int code : {0, 0, 0x9F}) {
        Client client(port());
        ScramClient scram(client, "thermo/d1", kSecret);
        scram.begin();
        ASSERT_TRUE(scram.asked());
        EXPECT_EQ(scram.finish(), code);
    }
}

TEST_F(AuthenticationTest, TheLogSaysWhoIsRefusedAndWhy) {
    auto settings = std::make_shared<auth::Settings>();
    const std::string key(32, 'k');
    settings->jwks = *auth::Jwks::parse(R"({"keys":[{"kty":"oct","kid":"k1","k":")" +
                                        to_base64url(key) + "\"}]}");
    settings->jwt.issuer = "me";
    settings->jwt.audience = "hub";
    settings->jwt.lifetime_max_s = 1000;
    options.shard.auth.settings = settings;
    keep_refusals();
    start();
    const auto login = [](const std::string& user, const std::string& password) {
        return packet(0x10,
                      text("MQTT") + "\5\xC2\0\0\0"s + text("c") + text(user) + text(password));
    };
    const auto token = [&](const std::string& claims, const std::string& kid = "k1") {
        const std::string input = to_base64url(R"({"alg":"HS256","kid":")" + kid + "\"}") + "." +
                                  to_base64url("{" + claims + "}");
        return login("ann",
                     input + "." + to_base64url(crypto::hmac(crypto::Digest::kSha256, key, input)));
    };
    const std::string good = R"("sub":"thermo/d1","iss":"me","aud":"hub",)";
    const std::vector<std::pair<std::string, std::string>> cases = {
        {token(good + R"("exp":1700000100)", "k2"), "has its token's `kid`; it has `kid` \"k2\""},
        {token(good + R"("exp":1600000000)"), "(thermo/d1): its token has ended"},
        {token(good + R"("exp":1800000000)"), "auth.jwt_lifetime_max_s"},
        {token(R"("sub":"thermo/d1","aud":"hub","exp":1700000100)"), "auth.jwt_issuer"},
        {token(R"("sub":"thermo/d1","iss":"me","exp":1700000100)"), "auth.jwt_audience"},
        {token(R"("iss":"me","aud":"hub","exp":1700000100)"), "auth.jwt_claim"},
        {login("thermo/d1", "guess"), "(thermo/d1): its password, secret"},
        {connect("nobody"), "(thermo/nobody): there is no such device"},
        {login("ann", "x"), "(c): its user name is not PRODUCT/NAME"},
    };
    for (std::size_t i = 0; i < cases.size(); ++i) {
        EXPECT_NE(come(cases[i].first), 0) << cases[i].second;
        const auto lines = refusals();
        ASSERT_EQ(lines.size(), i + 1) << cases[i].second;
        EXPECT_TRUE(lines.back().starts_with("refused a client at 127.0.0.1 (")) << lines.back();
        EXPECT_NE(lines.back().find(cases[i].second), std::string::npos) << lines.back();
    }
}

TEST_F(AuthenticationTest, WhoCameWithATokenGoesWithItsKey) {
    const auto settings = [](char key) {
        auto made = std::make_shared<auth::Settings>();
        made->jwks = *auth::Jwks::parse(R"({"keys":[{"kty":"oct","k":")" +
                                        to_base64url(std::string(32, key)) + "\"}]}");
        return made;
    };
    options.shard.auth.settings = settings('a');
    start();
    there([this] { registry->put(device("d2")); });
    const auto token = [](const std::string& name, char key) {
        const std::string input =
            to_base64url(R"({"alg":"HS256"})") + "." +
            to_base64url(R"({"sub":"thermo/)" + name + R"(","exp":1700000600})");
        const std::string signature =
            crypto::hmac(crypto::Digest::kSha256, std::string(32, key), input);
        return packet(0x10, text("MQTT") + "\5\xC2\0\0\0"s + text("thermo/" + name) + text("") +
                                text(input + "." + to_base64url(signature)));
    };
    Client client(port());
    client.send(token("d1", 'a'));
    online(client);
    Client steady(port());
    steady.send(connect("d2"));
    online(steady);
    gateway->set_auth_settings(settings('b'));
    EXPECT_EQ(client.receive_rest(), "\xE0\1\x98"s);
    steady.send("\xC0\0"s);
    EXPECT_EQ(steady.receive(2), "\xD0\0"s);
    EXPECT_EQ(come(token("d1", 'a')), 0x86);
    EXPECT_EQ(come(token("d1", 'b')), 0);
}

}  // namespace authentication_test
}  // namespace causeway::net
