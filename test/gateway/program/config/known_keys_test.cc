// The descriptions of the configuration's keys.
#include "gateway/program/config/known_keys.h"

#include <set>
#include <string>

#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace causeway::root::known_keys_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

std::string described(const std::string& key) {
    const auto text = KnownKeys().describe(key);
    return text ? *text : "error: " + text.error().message;
}

TEST(KeyDescriptions, EveryKeyHasOneThatFitsATable) {
    const KnownKeys known;
    std::set<std::string> keys;
    for (const KeyDescription& one : known.descriptions()) {
        EXPECT_TRUE(keys.insert(one.key).second) << one.key;
        EXPECT_TRUE(one.meaning.ends_with('.')) << one.key;
        EXPECT_THAT(one.values + one.meaning, Not(HasSubstr("|"))) << one.key;
    }
    for (const std::string& key : known.all()) {
        EXPECT_TRUE(keys.contains(absl::StrReplaceAll(key, {{"[0]", "[]"}}))) << key;
    }
}

TEST(KeyDescriptions, HaveTheRangeAndDefaultOfTheReader) {
    EXPECT_THAT(described("wal.segment_bytes"),
                StartsWith("wal.segment_bytes\n  values:  8 MiB to 1 GiB\n"
                           "  default: 67108864 (64 MiB)\n  The size of a segment"));
    EXPECT_THAT(described("auth.flapping_out_s"), HasSubstr("1 to 86400\n  default: 300\n"));
    EXPECT_THAT(described("log_format"), HasSubstr("\"text\", \"json\"\n  default: \"text\"\n"));
    EXPECT_THAT(described("api.enabled"), HasSubstr("true, false\n  default: true\n"));
    EXPECT_THAT(described("cluster.nodes[].id"), HasSubstr("1 to 7\n  default: not set\n"));
    EXPECT_THAT(described("listeners[2].bind"),
                AllOf(StartsWith("listeners[].bind\n"), HasSubstr("\"127.0.0.1:1883\"")));
}

TEST(KeyDescriptions, OfASectionArePlainTextForEachKey) {
    EXPECT_THAT(described("leave"),
                AllOf(StartsWith("leave.within_s\n"), HasSubstr("\n\nleave.clients_per_s\n"),
                      Not(HasSubstr("](")), Not(HasSubstr("`"))));
}

TEST(KeyDescriptions, AnUnknownKeyGetsTheNearest) {
    EXPECT_EQ(described("limits.loop"),
              "error: limits.loop: no such key; the nearest is limits.loops");
    EXPECT_THAT(described("listeners.bind"), HasSubstr("the nearest is listeners[].bind"));
    for (const char* odd : {"", "[", "]a[", "a\nb"}) {
        EXPECT_THAT(described(odd), AllOf(StartsWith("error: "), Not(HasSubstr("\n")))) << odd;
    }
}

}  // namespace
}  // namespace causeway::root::known_keys_test
