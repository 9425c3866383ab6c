#include "cluster/sets/loss_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace causeway::node {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::Optional;

Losses losses(std::initializer_list<std::pair<const char*, std::uint64_t>> clients) {
    Losses all;
    for (const auto& [client, count] : clients) {
        all.add(Loss::kInboxFull, client, count, 1, 1);
    }
    return all;
}

TEST(LostMessageLog, SaysAtOnceWhoLosesMessagesAndWhatHelps) {
    LostMessageLog log;
    EXPECT_EQ(log.take_line_if_due(1), std::nullopt);
    log.add(losses({{"app\n1", 7}}));
    const auto line = log.take_line_if_due(1);
    EXPECT_THAT(line, Optional(HasSubstr("7 messages for the client 'app 1'")));
    EXPECT_THAT(line, Optional(HasSubstr("limits.inbox_bytes_max")));
    EXPECT_THAT(line, Optional(Not(HasSubstr("elsewhere"))));
    EXPECT_EQ(log.take_line_if_due(1), std::nullopt);
}

TEST(LostMessageLog, ThenSumsUpForTenSeconds) {
    LostMessageLog log;
    log.add(losses({{"a", 1}}));
    EXPECT_NE(log.take_line_if_due(5'000), std::nullopt);
    for (int i = 0; i < 100; ++i) {
        log.add(losses({{"a", 1}, {"b", 2}, {"c", 1}}));
        EXPECT_EQ(log.take_line_if_due(14'999), std::nullopt);
    }
    const auto line = log.take_line_if_due(15'000);
    EXPECT_THAT(line, Optional(HasSubstr("200 messages for the client 'b'")));
    EXPECT_THAT(line, Optional(HasSubstr("200 more elsewhere")));
    EXPECT_EQ(log.take_line_if_due(60'000), std::nullopt);
}

}  // namespace
}  // namespace causeway::node
