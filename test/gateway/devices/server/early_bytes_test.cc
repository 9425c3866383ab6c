// What clients can make a loop keep before they are let in.
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "test/gateway/devices/server/client.h"
#include "test/gateway/devices/server/running_gateway.h"

namespace causeway::net {
namespace early_bytes_test {

using namespace std::string_literals;

class EarlyBytes : public RunningGateway {};

// Who is not let in yet makes a loop keep a bounded number of bytes.
TEST_F(EarlyBytes, ConnectsThatDoNotEndHoldLittleMemory) {
    options.listeners.emplace_back().policy.anonymous = true;
    start();
    const std::string head = "\x10\xC0\x96\x17\0\4MQTT\5\2\0\74\0"s;  // 379,712 bytes follow
    const std::string part = head + std::string(370'000, 'x');
    std::vector<std::unique_ptr<Client>> clients;
    const auto refused = [&] { return status().sessions.limits.packet_bytes; };
    while (clients.size() < 60 && refused() == 0) {
        clients.push_back(std::make_unique<Client>(port()));
        clients.back()->send(part);
        while (status().bytes_in < clients.size() * part.size() && refused() == 0) {
            std::this_thread::yield();
        }
    }
    EXPECT_EQ(clients.size(), 46U) << "16 MiB";
    EXPECT_EQ(clients.back()->receive(4).substr(3), "\x95");
    Client small(port());
    small.connect("small");
    clients.clear();
    until(&ShardStatus::connections, 1);
    Client large(port());  // there is room again
    large.send(part);
    large.send(std::string(4 + 379'712 - part.size(), 'x'));
    EXPECT_EQ(large.receive(4).substr(3), "\x81") << "all of it was looked at";
    EXPECT_EQ(refused(), 1U);
}

}  // namespace early_bytes_test
}  // namespace causeway::net
