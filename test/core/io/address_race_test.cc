#include "core/io/address_race.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <optional>

#include "test/core/io/support.h"

namespace causeway::io {
namespace {

TEST(AddressRace, TakesTheAddressThatAccepts) {
    Loop loop;
    auto listener = TcpListener::listen(loop, {}, [](StreamPtr) {});
    ASSERT_TRUE(listener);
    std::optional<int> socket;
    const AddressRace race(loop, {"no address", "127.0.0.2", "127.0.0.1", "127.0.0.3"},
                           (*listener)->port(), [&](int connected) { socket = connected; });
    ASSERT_TRUE(run_until(loop, [&] { return socket.has_value(); }));
    sockaddr_in peer{};
    socklen_t size = sizeof(peer);
    ASSERT_EQ(::getpeername(*socket, reinterpret_cast<sockaddr*>(&peer), &size), 0);
    EXPECT_EQ(ntohl(peer.sin_addr.s_addr), INADDR_LOOPBACK);
    ::close(*socket);
}

TEST(AddressRace, FailsWhenAllHaveAndMayBeGivenUp) {
    Loop loop;
    auto listener = TcpListener::listen(loop, {}, [](StreamPtr) {});
    ASSERT_TRUE(listener);
    std::optional<AddressRace> race;
    race.emplace(loop, std::vector<std::string>{"127.0.0.2"}, (*listener)->port(), [](int) {});
    loop.again();
    loop.turn();
    int result = 0;
    race.emplace(loop, std::vector<std::string>{"127.0.0.2", "127.0.0.3"}, (*listener)->port(),
                 [&](int error) {
                     result = error;
                     race.reset();
                 });
    ASSERT_TRUE(run_until(loop, [&] { return !race; }));
    EXPECT_LT(result, 0);
}

}  // namespace
}  // namespace causeway::io
