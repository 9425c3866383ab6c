#include "gateway/devices/coap/message.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <utility>

#include "gateway/devices/coap/requests.h"

namespace causeway::coap {
namespace {

using std::string_literals::operator""s;  // NOLINT(misc-unused-using-decls): it misses literals

// «RFC 7252», figure 17.
TEST(CoapMessage, HasTheBytesOfTheSpecification) {
    Message request{Type::kConfirmable, kGet, 0x7D35, " "};
    request.add(Option::kUriPath, "temperature");
    const Message response{Type::kAck, kContent, 0x7D35, " ", {}, "22.3 C"};
    EXPECT_EQ(encode(request), "\x41\x01\x7D\x35\x20\xBBtemperature");
    EXPECT_EQ(encode(response), "\x61\x45\x7D\x35\x20\xFF"s + "22.3 C");
    EXPECT_EQ(decode(encode(request)), request);
    EXPECT_EQ(decode(encode(response)), response);
}

TEST(CoapMessage, NumbersAndSizesOfOptionsGrowAt13AndAt269) {
    const std::pair<std::uint16_t, std::string> cases[] = {{12, "\xCC"},
                                                           {13, "\xDD\0\0"s},
                                                           {268, "\xDD\xFF\xFF"},
                                                           {269, "\xEE\0\0\0\0"s},
                                                           {65'535, "\xEE\xFE\xF2\xFE\xF2"}};
    for (const auto& [number, head] : cases) {
        Message message{Type::kConfirmable, kGet, 0x0101};
        message.add(static_cast<Option>(number), std::string(number, 'x'));
        const std::string bytes = "\x40\1\1\1" + head + std::string(number, 'x');
        EXPECT_EQ(encode(message), bytes) << number;
        EXPECT_EQ(decode(bytes), message) << number;
    }
}

TEST(CoapMessage, OptionsAreSortedAndNumbersAreShort) {
    Message message;
    message.add(Option::kUriPath, "a");
    message.add(Option::kSize1, 256U);
    message.add(Option::kObserve, 0U);
    message.add(Option::kUriPath, "12345");
    EXPECT_EQ(encode(message).substr(4), "\x60\x51"s + "a\x05" + "12345\xD2\x24\x01\0"s);
    EXPECT_EQ(message.number(Option::kSize1), 256U);
    EXPECT_EQ(message.number(Option::kObserve), 0U);
    EXPECT_EQ(message.number(Option::kEtag), std::nullopt);
}

TEST(CoapMessage, WhatIsMalformedGetsAResetIfItIsConfirmable) {
    const std::string head = "\x40\1\1\2";
    ASSERT_TRUE(decode(head + std::string(Message::kOptionsMax, '\0')));
    for (const std::string& bytes :
         {"\x49\1\1\2" + std::string(9, 't'), "\x42\1\1\2t"s, "\x41\0\1\2t"s, "\x40\0\1\2\xFFx"s,
          head + "\xFF", head + "\xF0", head + "\x0F", head + "\xD0", head + "\x02x",
          head + "\xE0\xFE\xF3", head + std::string(Message::kOptionsMax + 1, '\0')}) {
        EXPECT_EQ(decode(bytes), std::nullopt) << testing::PrintToString(bytes);
        EXPECT_EQ(rejection_of(bytes), "\x70\0\1\2"s) << testing::PrintToString(bytes);
    }
    for (const std::string& bytes : {""s, "\x40\1\1"s, "\x80\1\1\2"s, "\x50\1\1\2\xFF"s}) {
        EXPECT_EQ(decode(bytes), std::nullopt) << testing::PrintToString(bytes);
        EXPECT_EQ(rejection_of(bytes), "") << testing::PrintToString(bytes);
    }
}

TEST(CoapGate, OnlyTheEchoOfACookieProvesAnAddress) {
    Message request{Type::kConfirmable, kPost, 7, "t"};
    Message challenge{Type::kAck, code_of(401), 7, "t"};
    challenge.add(Option::kEcho, "cookie-1");
    EXPECT_EQ(claim_of(encode(request)).cookie, "");
    EXPECT_EQ(decode(turn_away(encode(request), "cookie-1")), challenge);
    request.add(Option::kEcho, "cookie-1");
    EXPECT_EQ(claim_of(encode(request)).cookie, "cookie-1");
    // Two hubs must not answer each other for ever.
    EXPECT_FALSE(claim_of(encode(challenge)).is_request);
    EXPECT_EQ(turn_away(encode(challenge), "cookie-1"), "");
    for (; request.payload.size() < 60; request.payload += 'x') {
        EXPECT_LE(turn_away(encode(request), "cookie-1").size(), 3 * encode(request).size());
    }
}

}  // namespace
}  // namespace causeway::coap
