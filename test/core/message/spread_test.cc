// What a prefix is, and what sets say to each other about spreading one.
#include "core/message/spread.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/message/peer.h"

namespace causeway::spread_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(Prefix, IsOneOrTwoLevelsOfATopic) {
    for (const char* prefix : {"acme/dallas", "acme", "acme/", "/acme", "/", "$own/x"}) {
        EXPECT_EQ(why_not_a_prefix(prefix), "") << prefix;
    }
    EXPECT_EQ(why_not_a_prefix(std::string(kSpreadPrefixBytesMax, 'a')), "");
}

TEST(Prefix, WhatIsNoneIsToldWithItsRemedy) {
    for (const std::string& bad : {std::string(), std::string(kSpreadPrefixBytesMax + 1, 'a'),
                                   std::string("\xff"), std::string("a\0b", 3)}) {
        EXPECT_THAT(why_not_a_prefix(bad), HasSubstr("1 to 256 bytes of UTF-8"));
    }
    for (const char* bad : {"#", "acme/+", "+/dallas/press"}) {
        EXPECT_THAT(why_not_a_prefix(bad), HasSubstr("no wildcard")) << bad;
    }
    for (const char* bad : {"acme/dallas/", "acme/dallas/press", "acme/dallas/#"}) {
        EXPECT_THAT(why_not_a_prefix(bad), testing::EndsWith("use acme/dallas")) << bad;
    }
    EXPECT_THAT(why_not_a_prefix("/dt/meters/7"),
                testing::EndsWith("use /dt if they begin with a slash, and otherwise dt/meters"));
    for (const char* bad : {"$share/g", "$share/g/acme/dallas", "$queue/q", "$SYS"}) {
        EXPECT_THAT(why_not_a_prefix(bad), HasSubstr("no client publishes under $")) << bad;
    }
}

TEST(Prefix, ASetOfThemCoversWholeLevelsOnly) {
    PrefixSet set;
    EXPECT_FALSE(set.covers("a/b"));
    EXPECT_TRUE(set.add("c"));
    EXPECT_TRUE(set.add("a/b"));
    EXPECT_FALSE(set.add("c"));
    EXPECT_THAT(set.all(), ElementsAre("a/b", "c"));
    for (const char* topic : {"a/b", "a/b/", "a/b/c/d", "a/b/#", "c"}) {
        EXPECT_TRUE(set.covers(topic)) << topic;
    }
    for (const char* topic : {"a", "a/bb", "a/+/c", "a/#", "c/d", "$share/g/a/b"}) {
        EXPECT_FALSE(set.covers(topic)) << topic;
    }
}

TEST(SpreadCodec, AnOrderComesBackUnlessItsActionIsUnknown) {
    for (int action = 0; action <= 3; ++action) {
        std::string bytes;
        encode(CommandHeader{}, SpreadOrder{static_cast<SpreadOrder::Action>(action), "a/b"},
               bytes);
        ByteReader in(bytes);
        CommandHeader header;
        ASSERT_TRUE(decode_header(in, header));
        EXPECT_EQ(header.kind, CommandKind::kSpread);
        SpreadOrder out;
        const bool sound = decode(in, out);
        EXPECT_EQ(sound, action == 1 || action == 2) << action;
        EXPECT_TRUE(!sound || out.prefix == "a/b");
    }
}

TEST(SpreadCodec, ANoticeComesBackAndIsRefusedWhenCut) {
    std::string bytes;
    encode(SpreadNotice{SpreadNotice::Kind::kClosing, 255, "a/b", {{1, 2, 3, true}}, {"hook"}},
           bytes);
    SpreadNotice out;
    ASSERT_TRUE(decode(bytes, out));
    EXPECT_EQ(out.kind, SpreadNotice::Kind::kClosing);
    EXPECT_EQ(out.place, 255U);
    EXPECT_EQ(out.prefix, "a/b");
    EXPECT_THAT(out.refusals, ElementsAre(testing::FieldsAre(1U, 2U, 3U, true)));
    EXPECT_THAT(out.sinks, ElementsAre("hook"));
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        SpreadNotice cut;
        EXPECT_FALSE(decode(std::string_view(bytes).substr(0, size), cut)) << size;
    }
}

TEST(SpreadCodec, OnlyAnInterestAndItsEndMayBeAHint) {
    const auto comes_back = [](PeerItemKind kind, const std::string& filter) {
        PeerItem item;
        item.kind = kind;
        item.filter = filter;
        std::string bytes;
        encode(item, bytes);
        PeerItem out;
        return decode(bytes, out) && out.filter == filter;
    };
    const std::string mark(1, kHintMark);
    EXPECT_TRUE(comes_back(PeerItemKind::kInterestAdd, mark + "a/b/+"));
    EXPECT_TRUE(comes_back(PeerItemKind::kInterestDrop, mark + "a/b/+"));
    EXPECT_FALSE(comes_back(PeerItemKind::kRetainedAsk, mark + "a/b/+"));
    EXPECT_FALSE(comes_back(PeerItemKind::kInterestAdd, mark));
    EXPECT_FALSE(comes_back(PeerItemKind::kInterestAdd, mark + mark + "a/b"));
    EXPECT_FALSE(comes_back(PeerItemKind::kInterestAdd, mark + "a/#/b"));
}

}  // namespace
}  // namespace causeway::spread_test
