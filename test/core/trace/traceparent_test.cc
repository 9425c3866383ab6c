#include <gtest/gtest.h>

#include "core/trace/trace.h"

namespace causeway::trace {
namespace {

// A good one, with `text` written over it or behind it.
std::string traceparent_with(std::size_t at, const std::string& text) {
    std::string good = "00-0123456789abcdef0123456789abcdef-f1e2d3c4b5a69788-01";
    return good.replace(at, text.size(), text);
}

TEST(Traceparent, IsReadAndWritten) {
    const Parent parent = parse_traceparent(traceparent_with(0, "")).value();
    EXPECT_TRUE(parent.sampled);
    EXPECT_EQ(parent.span.message, 0xf1e2d3c4b5a69788U);
    EXPECT_EQ(traceparent_of(parent.span), traceparent_with(0, ""));
    EXPECT_FALSE(parse_traceparent(traceparent_with(53, "02")).value().sampled);
}

TEST(Traceparent, OnlyALaterVersionHasMoreFields) {
    EXPECT_TRUE(parse_traceparent(traceparent_with(0, "01") + "-more"));
    EXPECT_FALSE(parse_traceparent(traceparent_with(0, "01") + "more"));
    EXPECT_FALSE(parse_traceparent(traceparent_with(55, "-more")));
}

TEST(Traceparent, WhatIsMalformedIsRefused) {
    for (std::size_t at = 0; at < 55; ++at) {
        EXPECT_FALSE(parse_traceparent(traceparent_with(at, "A"))) << at;
        EXPECT_FALSE(parse_traceparent(traceparent_with(0, "").substr(0, at))) << at;
    }
    EXPECT_FALSE(parse_traceparent(traceparent_with(0, "ff")));
    EXPECT_FALSE(parse_traceparent(traceparent_with(3, std::string(32, '0'))));
    EXPECT_FALSE(parse_traceparent(traceparent_with(36, std::string(16, '0'))));
}

}  // namespace
}  // namespace causeway::trace
