#include "core/keyring/keyring.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <absl/strings/escaping.h>

#include "core/base/random.h"

namespace causeway::keyring {
namespace {

using testing::HasSubstr;
using testing::Not;

Key key_of(char filling) { return Key(std::string(kKeyBytes, filling)); }

// Python's hmac and cryptography made these bytes by docs/formats/sealing.md.
TEST(Key, SealsAsTheFormatSays) {
    EXPECT_EQ(absl::BytesToHexString(key_of('a').seal(place_of_record("p/d"), "secret")),
              "0043575301f8a28ac506511558c3aa3f56658ed4c52e8d0cbce9e7cc8c6f5630baa3c9e207167ea283dd"
              "be9c43c61f");
}

TEST(Key, OpensOnlyWhatItHasSealedForThatPlace) {
    const Key key = key_of('a');
    for (const std::string& clear :
         {std::string(), std::string("secret"), std::string(5000, 'x')}) {
        const std::string sealed = key.seal("here", clear);
        EXPECT_EQ(key.open("here", sealed), clear);
        EXPECT_EQ(key.open("there", sealed), std::nullopt);
        EXPECT_EQ(key_of('b').open("here", sealed), std::nullopt);
        for (std::size_t at = 0; at < sealed.size(); ++at) {
            std::string changed = sealed;
            changed[at] = static_cast<char>(changed[at] ^ 3);
            EXPECT_EQ(key.open("here", changed), std::nullopt) << at;
            EXPECT_EQ(key.open("here", sealed.substr(0, at)), std::nullopt) << at;
        }
    }
}

TEST(Key, TheNonceRepeatsOnlyWithPlaceAndValue) {
    const auto nonce = [](const char* place, const char* clear) {
        return key_of('a').seal(place, clear).substr(13, 12);
    };
    EXPECT_EQ(nonce("ab", "c"), nonce("ab", "c"));
    EXPECT_NE(nonce("ab", "c"), nonce("ab", "d"));
    EXPECT_NE(nonce("ab", "c"), nonce("ax", "c"));
    EXPECT_NE(nonce("ab", "c"), nonce("a", "bc"));
}

TEST(Key, RandomTextOfALimitsSizeDoesNotGrow) {
    Random random(1);
    for (const std::size_t size : {4096U, 16U << 10, 512U << 10}) {
        std::string text;
        while (text.size() < size) {
            text += static_cast<char>(' ' + random.below(95));
        }
        EXPECT_LT(key_of('a').seal("here", text).size(), size);
    }
}

TEST(ParseKeys, TakesTheFormsThatToolsPrint) {
    const std::string bytes(kKeyBytes, '\xFB');
    const auto keys =
        parse_keys("# ours\r\n\r\n  " + key_text(bytes) + "\t# new\r\n" +
                   absl::BytesToHexString(bytes) + "," + absl::WebSafeBase64Escape(bytes));
    ASSERT_TRUE(keys) << keys.error().message;
    ASSERT_EQ(keys->size(), 3U);
    for (const Key& key : *keys) {
        EXPECT_EQ(key.id(), Key(bytes).id());
    }
}

TEST(ParseKeys, NamesTheLineAndNotItsText) {
    const std::string good = key_text(std::string(kKeyBytes, 'a'));
    const auto keys = parse_keys(good + "\n" + good.substr(4));
    ASSERT_FALSE(keys);
    EXPECT_THAT(keys.error().message, HasSubstr("line 2 is no key"));
    EXPECT_THAT(keys.error().message, Not(HasSubstr(good.substr(4, 8))));
    EXPECT_FALSE(parse_keys("# nothing\n"));
}

TEST(Keyring, SealsOnlyWithAKeyThatIsAgreedOn) {
    const std::string a = key_of('a').id();
    const std::string b = key_of('b').id();
    Keyring ring;
    ring.give({key_of('a')});
    EXPECT_EQ(ring.seal("here", "secret"), "secret");
    EXPECT_THAT(ring.follow({{a, b}, false}).error().message, HasSubstr("key " + b));
    ASSERT_TRUE(ring.follow({{a}, true}));
    std::string stored = ring.seal("here", "secret");
    ring.give({key_of('b')});
    EXPECT_EQ(key_id_of(ring.seal("here", "secret")), a);
    ASSERT_TRUE(ring.follow(agreement_of(to_text({{b, a}, false}))));
    EXPECT_EQ(key_id_of(ring.seal("here", "secret")), b);
    EXPECT_FALSE(ring.open("there", stored));
    EXPECT_TRUE(ring.open("here", stored));
    EXPECT_EQ(stored, "secret");
    EXPECT_EQ(ring.seal_within(5, "here", "secret"), std::string(6, '\0'));
}

}  // namespace
}  // namespace causeway::keyring
