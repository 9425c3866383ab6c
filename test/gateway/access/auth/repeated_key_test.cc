#include "gateway/access/auth/repeated_key.h"

#include <gtest/gtest.h>

namespace causeway::auth {
namespace {

TEST(RepeatedKey, NamesTheFirstWithItsPath) {
    EXPECT_EQ(repeated_key(R"({"a": 1, "b": {"a": 2}, "c": [{"a": 1}, {"a": 1}]})"), "");
    EXPECT_EQ(repeated_key(R"({"a": 1, "b": 2, "a": 3})"), "a");
    EXPECT_EQ(repeated_key(R"({"listeners": [[0, {}], {"bind": 1, "x": [1], "bind": 2}]})"),
              "listeners[1].bind");
    EXPECT_EQ(repeated_key(R"([1, {"a": {"b": 1, "\u0062": 2}}])"), "[1].a.b");
    EXPECT_EQ(repeated_key("\xEF\xBB\xBF{\"a\": 1, \"a\": 2}"), "a");
}

TEST(RepeatedKey, IsNoJudgeOfOtherTexts) {
    EXPECT_EQ(repeated_key(""), "");
    EXPECT_EQ(repeated_key("{\"a\": 1,"), "");
    EXPECT_EQ(repeated_key(std::string(1'000'000, '[')), "");
}

}  // namespace
}  // namespace causeway::auth
