// Rotating a secret: never is one that may be in use taken away unasked.
#include "gateway/admin/api/documents/secrets.h"

#include <gtest/gtest.h>

namespace causeway::api {
namespace {

using Secrets = std::vector<auth::Credential>;
constexpr std::uint64_t kNow = 1'000;
constexpr std::uint64_t kRevision = 7;

TEST(Rotate, TheOldOneIsTakenForAWhile) {
    Secrets all{{"a", 0}};
    EXPECT_TRUE(rotate(all, "b", {60}, kRevision, kNow));
    EXPECT_EQ(all, (Secrets{{"b", 0}, {"a", kNow + 60}}));
    // When it is over there is room again.
    EXPECT_TRUE(rotate(all, "c", {60}, kRevision, kNow + 60));
    EXPECT_EQ(all, (Secrets{{"c", 0}, {"b", kNow + 120}}));
    Secrets none;
    EXPECT_TRUE(rotate(none, "a", {60}, kRevision, kNow));
    EXPECT_EQ(none, (Secrets{{"a", 0}}));
}

TEST(Rotate, ASecondTimeDropsNothingInUse) {
    Secrets all{{"a", 0}};
    EXPECT_TRUE(rotate(all, "b", {60}, kRevision, kNow));
    const Secrets before = all;
    EXPECT_FALSE(rotate(all, "c", {60}, kRevision, kNow + 1));
    EXPECT_EQ(all, before);
}

// Whoever was not told whether it was done says it again, whatever had happened.
TEST(Rotate, AgainReplacesTheOneThatNeverArrived) {
    for (Secrets all : {Secrets{{"b", 0}, {"a", kNow + 60}}, Secrets{{"a", kNow + 60}, {"b", 0}},
                        Secrets{{"b", kNow + 90}, {"a", kNow + 60}}, Secrets{{"a", kNow + 60}}}) {
        EXPECT_TRUE(rotate(all, "c", {600, kRevision - 1}, kRevision, kNow + 1));
        EXPECT_EQ(all, (Secrets{{"c", 0}, {"a", kNow + 60}}));
    }
}

// The first try was refused, and that answer was lost: "b" is what the device uses.
TEST(Rotate, AgainIsNoRepetitionWhenNothingWasDone) {
    Secrets all{{"b", 0}, {"a", kNow + 60}};
    const Secrets before = all;
    EXPECT_FALSE(rotate(all, "c", {600, kRevision}, kRevision, kNow + 1));
    EXPECT_EQ(all, before);
    EXPECT_TRUE(rotate(all, "c", {600, kRevision}, kRevision, kNow + 60));
    EXPECT_EQ(all, (Secrets{{"c", 0}, {"b", kNow + 660}}));
}

TEST(Rotate, WithoutGraceOnlyTheNewOneIsTaken) {
    Secrets all{{"b", 0}, {"a", kNow + 60}};
    EXPECT_TRUE(rotate(all, "c", {0}, kRevision, kNow));
    EXPECT_EQ(all, (Secrets{{"c", 0}}));
}

TEST(Rotate, ReadsWhatIsAsked) {
    io::HttpRequest request;
    EXPECT_EQ(rotation_of(request)->grace_s, kGraceS);
    request.body = R"({"grace_s": 5, "again": 7})";
    ASSERT_TRUE(rotation_of(request));
    EXPECT_EQ(rotation_of(request)->grace_s, 5U);
    EXPECT_EQ(rotation_of(request)->again, 7U);
    for (const char* bad : {"[]", R"({"grace_s": -1})", R"({"again": true})", R"({"again": 0})",
                            R"({"force": true})"}) {
        request.body = bad;
        EXPECT_FALSE(rotation_of(request)) << bad;
    }
}

}  // namespace
}  // namespace causeway::api
