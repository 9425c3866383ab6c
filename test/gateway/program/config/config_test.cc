#include "gateway/program/config/config.h"

#include <gtest/gtest.h>

#include "test/core/state/rig.h"

namespace causeway::root {
namespace {

std::string fault_of(const std::string& text) {
    const auto config = parse_config("f", text);
    return config ? "" : config.error().message;
}

std::string with_schemes(const std::string& schemes, const std::string& auth) {
    return R"({"listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": )" + schemes +
           R"(}], "auth": )" + auth + "}";
}

TEST(Config, ASchemeNeedsWhatItAsks) {
    EXPECT_EQ(fault_of(with_schemes(R"(["hmac", "jwt"])", "{}")),
              "f: listeners[0].auth: jwt needs the keys of tokens: auth.jwks_file or auth.jwks_url");
    EXPECT_EQ(fault_of(with_schemes(R"(["http"])", "{}")),
              "f: listeners[0].auth: http needs whom to ask: auth.http_url");
    EXPECT_EQ(fault_of(with_schemes(R"(["jwt"])", R"({"jwks_file": "j"})")), "");
    EXPECT_EQ(fault_of(with_schemes(R"(["http"])", R"({"http_url": "http://127.0.0.1/"})")), "");
    EXPECT_EQ(fault_of(with_schemes(R"(["hmac", "password", "scram"])", "{}")), "");
}

TEST(Config, HalfTheProcessorsCheckPasswords) {
    constexpr std::uint64_t kPlentyBytes = std::uint64_t{64} << 30U;
    const auto config = parse_config("f", with_schemes(R"(["hmac"])", "{}"));
    ASSERT_TRUE(config);
    EXPECT_EQ(config->gateway.shard.auth.slow_threads, 0U) << "the machine decides";
    EXPECT_EQ(password_threads_for(1, kPlentyBytes), 1U);
    EXPECT_EQ(password_threads_for(16, kPlentyBytes), 8U);
    EXPECT_EQ(password_threads_for(192, kPlentyBytes), 64U);
    EXPECT_EQ(password_threads_for(192, std::uint64_t{512} << 20U), 2U);
}

TEST(Config, OnlyATlsListenerCanKeepToOpenSsl) {
    const std::string tls =
        R"({"listeners": [{"type": "tls", "certificate": "c", "private_key": "k", "anonymous": true)";
    EXPECT_TRUE(parse_config("f", tls + "}]}").value().listeners[0].handshake.hand_over);
    EXPECT_FALSE(parse_config("f", tls + R"(, "tls_hand_over": false}]})")
                     .value()
                     .listeners[0]
                     .handshake.hand_over);
    EXPECT_NE(fault_of(R"({"listeners": [{"anonymous": true, "tls_hand_over": false}]})"), "");
}

TEST(Config, TheSizeOfRecordsIsOnlyForTls) {
    EXPECT_EQ(fault_of(R"({"listeners": [{"anonymous": true, "tls_record_bytes_max": 512}]})"),
              "f: listeners[0].tls_record_bytes_max: belongs to a listener of type tls or wss");
}

TEST(Config, AnAddressOfLoginsIsOne) {
    const auto url = [](const std::string& text) {
        return fault_of(with_schemes(R"(["http"])", R"({"http_url": ")" + text + "\"}"));
    };
    for (const char* good :
         {"https://logins.example/v1?x=1", "HTTP://127.0.0.1:8080", "http://[::1]/",
          "logins.example:8080/ask", "user:word@logins.example"}) {
        EXPECT_EQ(url(good), "") << good;
    }
    for (const char* bad : {"htps://logins.example/", "ftp://logins.example/", "http://"}) {
        EXPECT_EQ(url(bad), "f: auth.http_url: must begin with https:// or http:// and name a host")
            << bad;
    }
}

TEST(Config, LinksNeedAllTheirFilesAlsoOfANodeAlone) {
    const auto cluster = [](const std::string& files) {
        return fault_of(
            R"({"node": {"id": "n1"}, "listeners": [{"bind": "127.0.0.1:0", "anonymous": true}],
                            "cluster": {"name": "c", "nodes": [{"id": 1, "name": "n1", "address": "127.0.0.1:7000"}])" +
            files + "}}");
    };
    EXPECT_EQ(cluster(""), "");
    EXPECT_EQ(cluster(R"(, "certificate": "c", "private_key": "k", "ca": "a")"), "");
    EXPECT_TRUE(
        cluster(R"(, "certificate": "c", "private_key": "k")").starts_with("f: cluster.ca: "));
    EXPECT_TRUE(
        cluster(R"(, "certificate": "c", "ca": "a")").starts_with("f: cluster.private_key: "));
}

TEST(Config, OfAKeyTwiceTheLastCountsAndTheLogIsTold) {
    const auto config = parse_config(
        "f",
        R"({"listeners": [{"bind": "127.0.0.1:1", "anonymous": true, "bind": "127.0.0.1:2"}]})");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->listeners[0].bind.port, 2);
    EXPECT_EQ(config->warnings, std::vector<std::string>{
                                    "f: listeners[0].bind: is given twice; the last value counts"});
}

TEST(Config, ANumberWithAUnitIsToldWithoutIt) {
    EXPECT_TRUE(fault_of(R"({"wal": {"bytes_max": "1GB"}})")
                    .ends_with(" (1GB is 1000000000, 1GiB is 1073741824)"));
    EXPECT_TRUE(fault_of(R"({"store": {"flush_interval_s": 5min, "cache_bytes": 1}})")
                    .ends_with(" (5min is 300)"));
    EXPECT_TRUE(fault_of(R"({"limits": {"loops": "2"}})").ends_with(" (write 2 without quotes)"));
}

TEST(Config, MayBeWrittenLikeARuleFile) {
    const auto config = parse_config("f", R"(// ours
        {"listeners": [{"bind": "127.0.0.1:1", "anonymous": true,}, /* none
         other */], "rules_dir": "a//b/*", "log_level": "WARNING", "rules_dir": "c//d"})");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->rules_dir, "c//d");
    EXPECT_EQ(config->log.level, "warning");
    EXPECT_EQ(config->warnings.size(), 1U);
}

TEST(Config, WhatIsNotJsonIsToldWithItsPlace) {
    for (const auto& [text, told] : std::initializer_list<std::pair<std::string, std::string>>{
             {"", "f:1:1: not JSON: expected a JSON value (the text ends here)"},
             {"1MB", "f:1:2: not JSON: the file should end here"},
             {"/* a\n b */ {\"ä\": two}", "f:2:13: not JSON: expected a JSON value"},
             {"{\n # no\n}",
              "f:2:2: not JSON: expected a key in quotes (a comment begins with //)"},
             {"{'a': 1}", "f:1:2: not JSON: expected a key in quotes (write plain double quotes)"},
             {R"({"a": "C:\data"})",
              R"(f:1:10: not JSON: bad escape in a string (write a backslash as \\))"},
             {R"({"a": 1 "b": 2})", "f:1:9: not JSON: expected ',' or '}'"},
             {"{\"a\": \"\xff\"}", "f:1:8: not JSON: save the file as UTF-8"},
             {R"({"a": 1e400})", "f:1:7: this number is too large"}}) {
        EXPECT_EQ(fault_of(text), told);
    }
    const std::string deep = std::string(100'000, '[') + std::string(100'000, ']');
    EXPECT_TRUE(fault_of(R"({"listeners": [{"permissions": )" + deep + "}]}")
                    .starts_with("f:1:93: the JSON is nested more than 64 deep"));
}

TEST(Config, APortIsForOne) {
    const auto listeners = [](const std::string& first, const std::string& second) {
        const std::string rest = R"(", "anonymous": true, "plaintext": true})";
        return fault_of(R"({"listeners": [{"bind": ")" + first + rest + R"(, {"bind": ")" + second +
                        rest + "]}");
    };
    EXPECT_EQ(listeners("0.0.0.0:1", "127.0.0.1:1"),
              "f: listeners[1].bind: 127.0.0.1:1 is taken by listeners[0].bind, which is "
              "0.0.0.0:1; give each a port of its own");
    EXPECT_NE(listeners("[::1]:1", "[0:0::1]:1"), "");
    EXPECT_NE(listeners("0.0.0.0:1", "[::]:1"), "");
    EXPECT_NE(listeners("127.0.0.1:1", "127.0.0.1:8080").find("api.bind"), std::string::npos);
    EXPECT_EQ(listeners("127.0.0.1:1", "127.0.0.2:1"), "");
    EXPECT_EQ(listeners("0.0.0.0:1", "[::1]:1"), "");
    EXPECT_EQ(listeners("127.0.0.1:0", "127.0.0.1:0"), "");
}

// What beyond it needs a certificate and tokens.
TEST(Config, OnlyALoopbackAddressIsLoopback) {
    const auto api = [](const std::string& bind) {
        return fault_of(R"({"listeners": [{"bind": "127.0.0.1:0", "anonymous": true}],
                            "api": {"bind": ")" +
                        bind + "\"}}");
    };
    EXPECT_EQ(api("127.9.9.9:0"), "");
    EXPECT_EQ(api("[::1]:0"), "");
    EXPECT_EQ(api("localhost:0"), "");
    EXPECT_NE(api("127.evil.example:0"), "");
    EXPECT_NE(api("10.0.0.1:0"), "");
}

StateLimits state_limits_on(std::uint64_t disk_bytes, const Config& config) {
    node::NodeDiskBudget plan = disk_plan_of(config);
    plan.disk_bytes = disk_bytes;
    return node::limits_of_sole_set(config.node.limits, plan);
}

// An app that is away for a minute at 1,000 messages a second comes back to all of them.
TEST(Config, ByDefaultAnAppMayBeAwayForAMinute) {
    const auto config =
        parse_config("f", R"({"listeners": [{"bind": "127.0.0.1:0", "anonymous": true}]})");
    ASSERT_TRUE(config);
    state::Rig rig(state::Rig::Mode::kLive);
    rig.limits(state_limits_on(20ULL << 30, *config));
    const StreamId stream = rig.hello(1);
    std::uint64_t epoch = rig.open(stream, "app", 1);
    rig.subscribe(stream, epoch, "t", 1);
    rig.close(stream, epoch);
    constexpr std::size_t kMessages = 60'000;
    constexpr std::size_t kInEntry = 10'000;
    for (std::size_t n = 0; n < kMessages; n += kInEntry) {
        rig.entry(std::vector<std::string>(kInEntry,
                                           rig.publish_command("t", std::string(1024, 'x'), 1)));
    }
    EXPECT_EQ(rig.counters().inbox.evicted, 0U);
    EXPECT_EQ(rig.statistics().inbox_messages, kMessages);
}

TEST(Config, LimitsOfTheInboxesKeepTheirMeaning) {
    const auto config = parse_config("f", R"({
        "listeners": [{"bind": "127.0.0.1:0", "anonymous": true}],
        "cluster": {"name": "c", "sets": 4,
                    "nodes": [{"id": 1, "name": "node1", "address": "127.0.0.1:7000"}]},
        "limits": {"inbox_messages_max": 1000, "inbox_bytes_max": 16777216}})");
    ASSERT_TRUE(config) << config.error().message;
    const StateLimits limits = state_limits_on(16ULL << 30, *config);
    EXPECT_EQ(limits.inbox.messages_max, 1000U);
    EXPECT_EQ(limits.inbox.bytes_max, 16U << 20);
}

TEST(Config, SharesFollowTheDiskUnlessTheyAreConfigured) {
    constexpr std::uint64_t kDisk = 16ULL << 30;
    // The log and the reserve leave 15,104 MiB.
    const StateLimits limits = state_limits_on(kDisk, Config());
    EXPECT_EQ(limits.peer.bytes_max >> 20U, 11'776U);
    EXPECT_EQ(limits.all_inboxes_bytes_max >> 20U, 11'776U);
    EXPECT_EQ(limits.streams_bytes_max >> 20U, 11'776U);
    EXPECT_EQ(limits.queues_bytes_max >> 20U, 11'776U);
    EXPECT_EQ(limits.outbox.bytes_max >> 20U, 11'392U);
    EXPECT_EQ(limits.cover_bytes_max >> 20U, 11'392U);
    EXPECT_GT(std::min(limits.inbox.bytes_max, limits.peer.messages_max), kDisk);
    const auto given = parse_config("f", R"({
        "listeners": [{"bind": "127.0.0.1:0", "anonymous": true}],
        "limits": {"outbox_messages_max": 1000, "outbox_bytes_max": 4096, "ways_bytes_max": 8192}})");
    ASSERT_TRUE(given) << given.error().message;
    EXPECT_EQ(state_limits_on(kDisk, *given).outbox.messages_max, 1000U);
    EXPECT_EQ(state_limits_on(kDisk, *given).outbox.bytes_max, 4096U);
    EXPECT_EQ(state_limits_on(kDisk, *given).peer.bytes_max, 8192U);
}

}  // namespace
}  // namespace causeway::root
