#include "cluster/sets/loss_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace causeway::node {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::Optional;

state::InboxLosses losses(std::initializer_list<state::InboxLosses::Client> clients) {
    state::InboxLosses all;
    for (const auto& client : clients) {
        all.add(client.client_id, client.messages);
    }
    return all;
}

TEST(LossLog, SaysAtOnceWhoLosesMessagesAndWhatHelps) {
    LossLog log;
    EXPECT_EQ(log.line(1), std::nullopt);
    log.add(losses({{"app\n1", 7}}));
    const auto line = log.line(1);
    EXPECT_THAT(line, Optional(HasSubstr("\"app?1\" is full: 7 messages")));
    EXPECT_THAT(line, Optional(HasSubstr("limits.inbox_bytes_max")));
    EXPECT_THAT(line, Optional(Not(HasSubstr("other clients"))));
    EXPECT_EQ(log.line(1), std::nullopt);
}

TEST(LossLog, ThenSumsUpForTenSeconds) {
    LossLog log;
    log.add(losses({{"a", 1}}));
    EXPECT_NE(log.line(5'000), std::nullopt);
    for (int i = 0; i < 100; ++i) {
        log.add(losses({{"a", 1}, {"b", 2}, {"c", 1}}));
        EXPECT_EQ(log.line(14'999), std::nullopt);
    }
    const auto line = log.line(15'000);
    EXPECT_THAT(line, Optional(HasSubstr("\"b\" is full: 200 messages")));
    EXPECT_THAT(line, Optional(HasSubstr("200 for other clients")));
    EXPECT_EQ(log.line(60'000), std::nullopt);
}

}  // namespace
}  // namespace causeway::node
