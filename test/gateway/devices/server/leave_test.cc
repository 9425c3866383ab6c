// What a client sent before it left is performed, in order, whatever it left by.
#include <string>

#include <gtest/gtest.h>

#include "test/core/io/support.h"
#include "test/gateway/devices/server/client.h"
#include "test/gateway/devices/server/running_gateway.h"

namespace causeway::net {
namespace leave_test {

using namespace std::string_literals;

const std::string kDisconnect = "\xE0\0"s;

// Of 3.1.1, Clean Session or not.
std::string connect_packet(std::string_view client_id, bool clean) {
    return packet(0x10,
                  text("MQTT") + "\4"s + (clean ? "\2"s : "\0"s) + "\0\74"s + text(client_id));
}

std::string publish0(std::string_view topic, std::string_view payload) {
    return packet(0x30, text(topic) + std::string(payload));
}

struct Way {
    const char* name;
    bool tls;
    bool websocket;
};

class Leaves : public RunningGateway, public testing::WithParamInterface<Way> {
protected:
    Leaves() {
        ListenerOptions made;
        made.policy.anonymous = true;
        made.tls = GetParam().tls ? io::TestCerts::get().server() : nullptr;
        made.websocket = GetParam().websocket;
        options.listeners.push_back(made);
    }
    std::unique_ptr<Client> come() {
        auto client = std::make_unique<Client>(port());
        if (GetParam().tls) {
            client->begin_tls(context_.get());
        }
        if (GetParam().websocket) {
            client->begin_websocket();
        }
        return client;
    }

private:
    std::shared_ptr<ssl_ctx_st> context_ = io::TestCerts::get().client();
};

// It does not wait for CONNACK, so all of it is here, and the end behind it, when the core answers.
TEST_P(Leaves, BehindAllItHadToSay) {
    start();
    const auto watcher = come();
    watcher->send_mqtt(connect_packet("w", true));
    EXPECT_EQ(watcher->receive(4), "\x20\2\0\0"s);
    watcher->send_mqtt(packet(0x82, "\0\1"s + text("t") + "\0"s));
    EXPECT_EQ(watcher->receive(5), "\x90\3\0\1\0"s);

    come()->leave(connect_packet("d", false) + publish0("t", "one") +
                  packet(0x82, "\0\1"s + text("u") + "\1"s) + packet(0x32, text("t") + "\0\2two"s) +
                  kDisconnect);
    const std::string both = publish0("t", "one") + publish0("t", "two");
    EXPECT_EQ(watcher->receive(both.size()), both);

    // Without DISCONNECT it is lost behind what it said.
    come()->leave(connect_packet("e", true) + publish0("t", "three"));
    EXPECT_EQ(watcher->receive(publish0("t", "three").size()), publish0("t", "three"));

    // Its subscription is there.
    watcher->send_mqtt(packet(0x32, text("u") + "\0\3four"s));
    EXPECT_EQ(watcher->receive(4), "\x40\2\0\3"s);
    const auto again = come();
    again->send_mqtt(connect_packet("d", false));
    EXPECT_EQ(again->receive(4), "\x20\2\1\0"s);
    const std::string kept = packet(0x32, text("u") + "\0\1four"s);
    EXPECT_EQ(again->receive(kept.size()), kept);
    again->leave("\x40\2\0\1"s + kDisconnect);

    const auto last = come();
    last->send_mqtt(connect_packet("d", false) + "\xC0\0"s);
    EXPECT_EQ(last->receive(6), "\x20\2\1\0\xD0\0"s) << "what it has acknowledged comes again";
}

INSTANTIATE_TEST_SUITE_P(Each, Leaves,
                         testing::Values(Way{"tcp", false, false}, Way{"tls", true, false},
                                         Way{"ws", false, true}, Way{"wss", true, true}),
                         [](const auto& way) { return std::string(way.param.name); });

}  // namespace leave_test
}  // namespace causeway::net
