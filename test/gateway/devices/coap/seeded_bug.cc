#include "core/base/seeded_bug.h"

#include <gtest/gtest.h>

#include "gateway/devices/coap/exchanges.h"

namespace causeway::coap {
namespace {

// A client repeats each of its requests, before the response or behind it.
int performed_of_ten_requests() {
    Confirmables confirmables(1);
    Exchanges exchanges(confirmables);
    Datagrams sent;
    int performed = 0;
    for (std::uint16_t turn = 0; turn < 20; ++turn) {
        const auto id = static_cast<std::uint16_t>(turn / 2);
        const auto number = exchanges.begin({Type::kConfirmable, kPost, id}, id, 1, sent);
        performed += number ? 1 : 0;
        if (number && id % 2 == 0) {
            exchanges.respond(*number, {.code = kChanged}, 1, sent);
        }
    }
    return performed;
}

TEST(CoapSeededBug, ARepeatThatIsPublishedTwiceIsFound) {
    EXPECT_EQ(performed_of_ten_requests(), 10);
    seeded_bug = SeededBug::kRepeatPublishedTwice;
    EXPECT_EQ(performed_of_ten_requests(), 20);
}

}  // namespace
}  // namespace causeway::coap
