// Logins cannot use up a loop's lookups of devices, because each holds a half-open place.
#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include "test/gateway/devices/server/client.h"
#include "test/gateway/devices/server/fake_registry.h"
#include "test/gateway/devices/server/running_gateway.h"

namespace causeway::net::lookups_test {

using DeviceLookups = RunningGateway;

TEST_F(DeviceLookups, AnAbandonedLoginKeepsItsHalfOpenPlace) {
    FakeRegistry* registry = nullptr;
    options.shard.auth.make_registry = [&registry](io::Loop& on, Submitter&) {
        auto made = std::make_unique<FakeRegistry>(on);
        made->put(auth::Product{});
        made->held = true;
        registry = made.get();
        return made;
    };
    options.shard.admission.half_open_max = 2;
    options.shard.limits.connect_timeout_s = 600;
    options.listeners.emplace_back().policy.schemes.add(auth::Scheme::kPassword);
    start();
    const std::string login = packet(0x10, text("MQTT") + std::string("\5\xC2\0\0\0", 5) +
                                               text("red/d1") + text("red/d1") + text("secret"));
    for (int count = 1; count <= 2; ++count) {
        Client gone(port());
        gone.send(login);
        while (registry->finds != count) {
            std::this_thread::yield();
        }
    }
    Client next(port());
    next.send(login);
    while (status().lobby == 0 && registry->finds == 2) {
        std::this_thread::yield();
    }
    EXPECT_EQ(status().half_open, 2U);
    EXPECT_EQ(registry->finds.load(), 2);
    registry->loop.post([registry] {
        registry->down = true;
        registry->held = false;
        registry->answer();
    });
    EXPECT_EQ(next.receive(4).substr(3), "\x88");
}

}  // namespace causeway::net::lookups_test
