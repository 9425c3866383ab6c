// The order in which paused connections go on. Those from 100 up have a backlog.
#include "gateway/devices/server/paused_line.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace causeway::net {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Those that go on while there is room for so many. Each is paused again if `again`.
std::vector<std::uint64_t> resumed(PausedLine& line, std::size_t room, bool again = false) {
    std::vector<std::uint64_t> nonces;
    line.resume([](std::uint64_t nonce) { return nonce >= 100; },
                [&](std::uint64_t nonce) {
                    if (nonces.size() == room) {
                        return false;
                    }
                    nonces.push_back(nonce);
                    if (again) {
                        line.add(nonce);
                    }
                    return true;
                });
    return nonces;
}

TEST(PausedLine, ASinglePacketPassesBacklogsAndTheRestKeepsItsPlace) {
    PausedLine line;
    for (const std::uint64_t nonce : {100, 101, 1, 102, 2, 3}) {
        line.add(nonce);
    }
    EXPECT_THAT(resumed(line, 2), ElementsAre(1, 2));
    line.add(4);
    line.remove(101);
    EXPECT_THAT(resumed(line, 9), ElementsAre(100, 102, 3, 4));
    EXPECT_THAT(resumed(line, 9), IsEmpty());
}

TEST(PausedLine, NeitherKindKeepsTheOtherOutWhateverTheRhythmOfRoom) {
    for (const int period : {1, 2, 3, 4}) {
        PausedLine line;
        line.add(1);
        line.add(100);
        std::vector<std::uint64_t> all;
        for (int round = 0; round < 16 * period; ++round) {
            for (const std::uint64_t nonce : resumed(line, round % period == 0 ? 1 : 0, true)) {
                all.push_back(nonce);
            }
        }
        EXPECT_THAT(all, ::testing::IsSupersetOf({1, 100})) << period;
    }
}

}  // namespace
}  // namespace causeway::net
