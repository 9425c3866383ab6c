// The HTTP callback of logins against a server on the same loop.
#include "gateway/access/callout/http_callout.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <optional>
#include <string>
#include <vector>

#include "test/core/io/support.h"
#include "test/rules/sink/http_server.h"

namespace causeway::callout {
namespace {

using auth::CalloutAnswer;
using rules::answer;
using rules::HttpServer;

struct HttpCalloutTest : testing::Test {
    CalloutAnswer ask(auth::Callout& callout, const std::string& password = "secret") {
        std::optional<CalloutAnswer> given;
        callout.ask({"c1", "ann", password, "h", ""},
                    [&](const CalloutAnswer& got) { given = got; });
        EXPECT_TRUE(io::run_until(loop, [&] { return given.has_value(); }));
        return given.value_or(CalloutAnswer{});
    }
    io::Loop loop;
};

// A proxy would see every user's name and password.
TEST_F(HttpCalloutTest, DoesNotAskThroughAProxyOfTheEnvironment) {
    HttpServer proxy(loop, [](const auto&) { return answer(502); });
    HttpServer service(
        loop, [](const auto&) { return answer(200, R"({"result":"allow","device":"pump/p7"})"); });
    ASSERT_EQ(setenv("http_proxy", proxy.url().c_str(), 1), 0);
    ASSERT_EQ(setenv("all_proxy", proxy.url().c_str(), 1), 0);
    const auto callout = make_http_callout(loop, {service.url() + "/login"});
    const CalloutAnswer got = ask(*callout);
    ASSERT_EQ(unsetenv("http_proxy"), 0);
    ASSERT_EQ(unsetenv("all_proxy"), 0);
    EXPECT_TRUE(proxy.seen.empty());
    EXPECT_EQ(got.result, CalloutAnswer::Result::kAllow);
    EXPECT_EQ(got.device_key, "pump/p7");
    ASSERT_EQ(service.seen.size(), 1U);
    EXPECT_EQ(service.seen[0].first_line(), "POST /login HTTP/1.1");
    EXPECT_EQ(service.seen[0].header("Content-Type"), "application/json");
    EXPECT_NE(service.seen[0].body.find("\"password\":\"secret\""), std::string::npos);
}

TEST_F(HttpCalloutTest, OnlyAClearAnswerCounts) {
    std::string reply;
    HttpServer service(loop, [&](const auto&) { return reply; });
    HttpCalloutOptions options{service.url()};
    options.cache_s = 0;
    const auto callout = make_http_callout(loop, options);
    for (const auto& [text, expected] :
         {std::pair(answer(200, R"({"result":"deny"})"), CalloutAnswer::Result::kDeny),
          std::pair(answer(200, "yes"), CalloutAnswer::Result::kUnavailable),
          std::pair(answer(500, R"({"result":"deny"})"), CalloutAnswer::Result::kUnavailable),
          std::pair(answer(302, "", "Location: /other\r\n"), CalloutAnswer::Result::kUnavailable),
          std::pair(answer(200, R"({"result":"deny","why":")" + std::string(20'000, 'x') + "\"}"),
                    CalloutAnswer::Result::kUnavailable)}) {
        reply = text;
        EXPECT_EQ(ask(*callout).result, expected) << text.substr(0, 100);
    }
}

TEST_F(HttpCalloutTest, KeepsAnAnswerForTheVerySameQuestion) {
    HttpServer service(loop, [](const auto&) { return answer(200, R"({"result":"deny"})"); });
    const auto callout = make_http_callout(loop, {service.url()});
    EXPECT_FALSE(callout->cached({"c1", "ann", "secret", "h", ""}));
    ask(*callout);
    EXPECT_TRUE(callout->cached({"c1", "ann", "secret", "h", ""}));
    EXPECT_FALSE(callout->cached({"c1", "ann", "other", "h", ""}));
}

TEST_F(HttpCalloutTest, WhatIsNoAnswerIsInTheLog) {
    std::string reply = answer(404, "secret");
    HttpServer service(loop, [&](const auto&) { return reply; });
    std::vector<std::string> lines;
    const auto log_every = [&](std::uint64_t ms) {
        HttpCalloutOptions options{service.url() + "/login?key=secret"};
        options.cache_s = 0;
        options.log = std::make_shared<OutageLog>(
            [&](std::string_view line) { lines.emplace_back(line); }, ms);
        return make_http_callout(loop, options);
    };
    const auto seldom = log_every(3'600'000);
    const std::string place = "auth.http_url: " + service.url() + "/login";
    for (int i = 0; i < 3; ++i) {
        ask(*seldom);
    }
    ASSERT_EQ(lines.size(), 1U);
    EXPECT_EQ(lines[0], place +
                            ": HTTP 404, and an answer has 200; who logs in by it is refused "
                            "(0x88)");
    reply = answer(200, R"({"result":"deny"})");
    ask(*seldom);
    ask(*seldom);
    ASSERT_EQ(lines.size(), 2U);
    EXPECT_EQ(lines[1], "auth.http_url: answers again");

    const auto always = log_every(0);
    reply = answer(301, "", "Location: https://new/login?key=secret\r\n");
    ask(*always);
    reply = answer(200, "yes");
    ask(*always);
    ASSERT_EQ(lines.size(), 4U);
    EXPECT_TRUE(lines[2].starts_with(place + ": HTTP 301; redirects are not followed: it must be "
                                             "the new address, https://new/login;"))
        << lines[2];
    EXPECT_TRUE(lines[3].starts_with(place + R"(: an answer is {"result": "allow")")) << lines[3];
}

TEST_F(HttpCalloutTest, TheServiceMayHaveACaOfItsOwn) {
    const auto& certs = io::TestCerts::get();
    HttpServer service(
        loop, [](const auto&) { return answer(200, R"({"result":"deny"})"); }, certs.server());
    HttpCalloutOptions options{service.url("https")};
    EXPECT_EQ(ask(*make_http_callout(loop, options)).result, CalloutAnswer::Result::kUnavailable);
    options.ca_file = certs.dir + "/ca.crt";
    EXPECT_EQ(ask(*make_http_callout(loop, options)).result, CalloutAnswer::Result::kDeny);
}

TEST_F(HttpCalloutTest, TheAddressOrUserWithMostRequestsIsRefusedAlone) {
    HttpServer service(loop, [](const rules::SeenRequest& seen) {
        return seen.body.find("hangs") == std::string::npos ? answer(200, R"({"result":"allow"})")
                                                            : std::string();
    });
    for (const bool one_name : {false, true}) {
        HttpCalloutOptions options{service.url()};
        options.timeout_ms = 60'000;
        const auto callout = make_http_callout(loop, options);
        std::uint32_t refused = 0;
        for (std::uint32_t i = 0; i < 2 * options.requests_max; ++i) {
            callout->ask(
                {"c", one_name ? "bob" : std::to_string(i), "hangs", one_name ? "h" : "g", ""},
                [&](const CalloutAnswer&) { ++refused; });
        }
        EXPECT_EQ(ask(*callout).result, CalloutAnswer::Result::kAllow);
        EXPECT_EQ(refused, options.requests_max);
    }
}

TEST_F(HttpCalloutTest, NewNamesBesideAHeavyOneLeaveRoomForOtherAddresses) {
    HttpServer service(loop, [](const rules::SeenRequest& seen) {
        return seen.body.find("hangs") == std::string::npos ? answer(200, R"({"result":"allow"})")
                                                            : std::string();
    });
    HttpCalloutOptions options{service.url()};
    options.timeout_ms = 60'000;
    const auto callout = make_http_callout(loop, options);
    for (std::uint32_t i = 0; i < 2 * options.requests_max; ++i) {
        callout->ask(
            {"c", i < options.requests_max / 2 ? "bob" : std::to_string(i), "hangs", "g", ""},
            [](const CalloutAnswer&) {});
    }
    EXPECT_EQ(ask(*callout).result, CalloutAnswer::Result::kAllow);
}

TEST_F(HttpCalloutTest, OneTooManyIsAnsweredAtOnce) {
    HttpServer service(loop, [](const auto&) { return std::string(); });
    HttpCalloutOptions options{service.url()};
    options.requests_max = 1;
    const auto callout = make_http_callout(loop, options);
    callout->ask({"c1", "ann", "secret", "h", ""}, [](const CalloutAnswer&) { ADD_FAILURE(); });
    EXPECT_EQ(ask(*callout, "other").result, CalloutAnswer::Result::kUnavailable);
}

}  // namespace
}  // namespace causeway::callout
