// What is remembered of logins, and who may compare with it how often.
#include "gateway/access/identity/known_logins.h"

#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace causeway::identity {
namespace {

int tries_left(KnownLogins& known, const LoginOrigin& origin) {
    int tries = 0;
    while (known.take_try(origin)) {
        ++tries;
    }
    return tries;
}

TEST(KnownLogins, AValueIsOfOneDeviceHashAndPassword) {
    KnownLogins known("key");
    known.remember("p/a", "old", "one");
    known.remember("p/a", "new", "two");
    known.remember("p/a", "new", "two");
    EXPECT_TRUE(known.recognizes("p/a", "old", "one"));
    EXPECT_TRUE(known.recognizes("p/a", "new", "two"));
    EXPECT_FALSE(known.recognizes("p/a", "new", "one"));
    EXPECT_FALSE(known.recognizes("p/a", "other", "two"));
    EXPECT_FALSE(known.recognizes("p/b", "new", "two"));
    known.forget("p/a", {"new"});
    EXPECT_FALSE(known.remembers("p/a", "old"));
    EXPECT_TRUE(known.remembers("p/a"));
    known.remember("q/a", "new", "two");
    known.forget_products({"p"});
    EXPECT_FALSE(known.remembers("p/a"));
    EXPECT_TRUE(known.remembers("q/a"));
}

TEST(KnownLogins, OthersCannotUseUpTheTriesOfADevice) {
    KnownLogins known("key");
    const LoginOrigin own = known.origin("p/a", "10.0.0.1", "a");
    const LoginOrigin neighbour = known.origin("p/a", "10.0.0.1", "other");
    const LoginOrigin stranger = known.origin("p/a", "10.0.0.2", "a");
    known.welcome(own);
    EXPECT_EQ(known.acquaintance(stranger), Acquaintance::kNone);
    EXPECT_EQ(known.acquaintance(neighbour), Acquaintance::kAddress);
    EXPECT_EQ(tries_left(known, stranger), KnownLogins::kTriesMax);
    EXPECT_EQ(tries_left(known, known.origin("p/a", "10.0.0.3", "a")), 0);
    EXPECT_EQ(tries_left(known, neighbour), KnownLogins::kTriesMax);
    EXPECT_EQ(known.acquaintance(own), Acquaintance::kClient);
    EXPECT_EQ(tries_left(known, own), 1);
    EXPECT_EQ(known.acquaintance(own), Acquaintance::kAddress);
    known.give_back(stranger.device);
    EXPECT_EQ(tries_left(known, stranger), 1);
    known.welcome(own);
    EXPECT_EQ(tries_left(known, own), KnownLogins::kTriesMax + 1);
}

TEST(KnownLogins, ThreadsShareTheTries) {
    KnownLogins known("key");
    std::vector<int> tries(4);
    {
        std::vector<std::jthread> threads;
        threads.reserve(tries.size());
        for (int& mine : tries) {
            threads.emplace_back(
                [&known, &mine] { mine = tries_left(known, known.origin("p/a", "::1", "a")); });
        }
    }
    EXPECT_EQ(tries[0] + tries[1] + tries[2] + tries[3], KnownLogins::kTriesMax);
}

TEST(KnownLogins, WhoWasSeenLongestAgoGoes) {
    KnownLogins known("key", 640);
    known.remember("p/idle", "hash", "password");
    known.remember("p/busy", "hash", "password");
    for (int i = 0; i < 6'400; ++i) {
        known.remember("p/" + std::to_string(i), "hash", "password");
        ASSERT_TRUE(known.remembers("p/busy"));
    }
    EXPECT_FALSE(known.remembers("p/idle"));
}

}  // namespace
}  // namespace causeway::identity
