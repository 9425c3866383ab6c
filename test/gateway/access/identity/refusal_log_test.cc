#include "gateway/access/identity/refusal_log.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>

namespace causeway::identity {
namespace {

using testing::ElementsAre;

TEST(RefusalLog, OfEachCauseALineAMinuteWithTheNumberBetween) {
    std::vector<std::string> lines;
    RefusalLog log([&](std::string_view line) { lines.emplace_back(line); });
    log.refused("192.0.2.1", "plant/dev7", "wrong key", "make a new one", 1'000);
    log.refused("192.0.2.2", "", "revoked", "", 1'000);
    log.refused("192.0.2.3", "", "wrong key", "make a new one", 2'000);
    log.refused("192.0.2.4", "", "wrong key", "make a new one", 60'999);
    log.refused("192.0.2.5", "a\nb", "wrong key", "make a new one", 61'000);
    log.refused("192.0.2.6", "", "wrong key", "make a new one", 121'000);
    EXPECT_THAT(
        lines,
        ElementsAre(
            "refused a client at 192.0.2.1 (plant/dev7): wrong key; make a new one",
            "refused a client at 192.0.2.2: revoked",
            "refused a client at 192.0.2.5 (a b): wrong key; make a new one; 2 more for this "
            "since the last such line",
            "refused a client at 192.0.2.6: wrong key; make a new one"));
}

}  // namespace
}  // namespace causeway::identity
