// How a loop batches and paces its reports of when devices were connected.
#include "gateway/devices/server/seen_reports.h"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "core/message/seen.h"

namespace causeway::net::seen_reports_test {
namespace {

// Keys from `second_from` on belong to set 2, and the others to set 1.
class ReportedSets final : public Submitter {
public:
    struct Sent {
        CommandTag tag;
        std::map<std::string, MonoMs> ages;
    };

    [[nodiscard]] GroupId home(std::string_view key) const override {
        return ids_[key >= second_from ? 1 : 0];
    }
    bool submit_to(GroupId set, std::string_view command, const CommandTag& tag) override {
        ByteReader in(command);
        CommandHeader header;
        DevicesSeen seen;
        EXPECT_TRUE(decode_header(in, header) && decode(in, seen));
        EXPECT_FALSE(in_flight.contains(set.value())) << "a second command in flight";
        Sent& sent = in_flight[set.value()];
        sent.tag = tag;
        for (const SeenDevice& device : seen.devices) {
            sent.ages.emplace(device.key, device.age_ms);
        }
        certificates.clear();
        for (const SeenCertificate& one : seen.certificates) {
            append_all(certificates, one.fingerprint.substr(0, 1), one.ends_s, "@",
                       one.age_ms == SeenCertificate::kLongAgo ? "old" : concat(one.age_ms), " ");
        }
        return true;
    }
    bool withdraw(std::string_view /*key*/, const CommandTag& /*tag*/) override { return false; }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return ids_; }
    void acknowledge(std::string_view /*name*/, const AckRange& /*range*/, bool /*now*/) override {}
    bool submit_unlogged(std::string_view /*key*/, const Publish& /*publish*/) override {
        return true;
    }
    [[nodiscard]] bool has_room(GroupId set) const override { return set != full; }
    [[nodiscard]] bool available(GroupId set) const override { return set != leaderless; }
    [[nodiscard]] bool all_available() const override { return !leaderless; }
    void flush() override {}

    std::map<std::uint32_t, Sent> in_flight;
    std::string certificates;  // of the last command: letter, end and age of each
    std::string second_from = "x";
    GroupId full;
    GroupId leaderless;

private:
    std::vector<GroupId> ids_{GroupId(1), GroupId(2)};
};

class SeenReportsTest : public testing::Test {
protected:
    using Ages = std::map<std::string, MonoMs>;

    SeenReportsTest() { reports_.attach(sets_); }

    void pass(MonoMs ms) {
        now_ += ms;
        reports_.send(now_);
    }
    // Returns what the set's command had, or nothing if none is in flight.
    Ages answer(std::uint32_t set, std::optional<ResultCode> code = ResultCode::kOk) {
        const auto sent = sets_.in_flight.extract(set);
        if (!sent) {
            return {};
        }
        reports_.on_result(sent.mapped().tag, code, now_);
        return sent.mapped().ages;
    }
    void note_fleet(std::size_t count) {
        for (std::size_t n = 0; n < count; ++n) {
            reports_.note(concat("p/", 1'000'000 + n), now_);
        }
    }

    ReportedSets sets_;
    SeenReports reports_;
    MonoMs now_ = 10'000;
};

TEST_F(SeenReportsTest, TheCertificateOfTheLatestLoginIsReported) {
    reports_.note("p/1", now_);
    reports_.note("p/2", {{'a'}, 9, now_}, now_);
    reports_.note("p/3", {{'c'}, 7}, now_);
    pass(SeenReports::kPauseMs);
    EXPECT_EQ(sets_.certificates, "0@0 a9@1000 c7@old ");
    reports_.note("p/2", {{'b'}, 5, now_}, now_);
    reports_.note("p/2", {{'a'}, 9}, now_);
    reports_.note("p/2", now_);
    answer(1, std::nullopt);
    pass(SeenReports::kPauseMs);
    EXPECT_EQ(sets_.certificates, "0@0 b5@1000 c7@old ");
    answer(1);
    reports_.note("p/2", now_);
    pass(SeenReports::kPauseMs);
    EXPECT_EQ(sets_.certificates, "") << "the last release reads this command";
}

TEST_F(SeenReportsTest, ADeviceThatKeepsConnectingIsReportedOnceWithItsLatestTime) {
    EXPECT_EQ(reports_.deadline(), 0U);
    reports_.note("x/1", now_);
    for (int i = 0; i < 10; ++i) {
        EXPECT_TRUE(sets_.in_flight.empty());
        reports_.note("p/1", now_);
        EXPECT_EQ(reports_.deadline(), 11'000U);
        pass(100);
    }
    EXPECT_EQ(answer(1), (Ages{{"p/1", 100}}));
    EXPECT_FALSE(reports_.idle());
    EXPECT_EQ(answer(2), (Ages{{"x/1", 1'000}}));
    EXPECT_TRUE(reports_.idle());
    EXPECT_EQ(reports_.deadline(), 0U);
}

TEST_F(SeenReportsTest, ABacklogGivesWayToASlowSet) {
    note_fleet(5 * DevicesSeen::kDevicesMax);
    for (const auto& [answer_ms, pause_ms] :
         std::map<MonoMs, MonoMs>{{1, 100}, {30, 300}, {4'000, 1'000}}) {
        pass(reports_.deadline() - now_);
        pass(answer_ms);
        EXPECT_EQ(answer(1).size(), DevicesSeen::kDevicesMax);
        EXPECT_EQ(reports_.deadline(), now_ + pause_ms);
    }
}

TEST_F(SeenReportsTest, DevicesThatKeepComingStarveNoOthers) {
    reports_.note("q/last", now_);
    bool reported = false;
    for (int round = 0; round < 2; ++round) {
        note_fleet(DevicesSeen::kDevicesMax);
        pass(SeenReports::kPauseMs);
        reported = answer(1).contains("q/last") || reported;
    }
    EXPECT_TRUE(reported);
}

TEST_F(SeenReportsTest, WhatASetHasNotTakenIsSentAgainAndHoldsBackNoOtherSet) {
    reports_.note("p/1", now_);
    reports_.note("x/1", now_);
    sets_.leaderless = GroupId(1);
    pass(1'000);
    EXPECT_EQ(answer(1), Ages());
    EXPECT_EQ(answer(2).size(), 1U);
    sets_.leaderless = GroupId();
    sets_.full = GroupId(1);
    pass(1'000);
    EXPECT_EQ(answer(1), Ages());
    sets_.full = GroupId();
    pass(1'000);
    EXPECT_EQ(answer(1, std::nullopt), (Ages{{"p/1", 3'000}}));
    pass(1'000);
    reports_.note("p/1", now_);
    EXPECT_EQ(answer(1, ResultCode::kInvalid), (Ages{{"p/1", 4'000}}));
    pass(1'000);
    EXPECT_EQ(answer(1), (Ages{{"p/1", 1'000}})) << "the later note counts";
    EXPECT_TRUE(reports_.idle());
}

TEST_F(SeenReportsTest, ReportsFollowASplit) {
    reports_.note("a/1", now_);
    reports_.note("p/sent", now_);
    pass(1'000);
    reports_.note("p/waiting", now_);
    sets_.second_from = "p";
    answer(1, ResultCode::kMoved);
    pass(1'000);
    EXPECT_EQ(answer(1), (Ages{{"a/1", 2'000}}));
    EXPECT_EQ(answer(2), (Ages{{"p/sent", 2'000}, {"p/waiting", 1'000}}));
    EXPECT_TRUE(reports_.idle());
}

TEST_F(SeenReportsTest, ALoopThatEndsWaitsOnlyForSetsThatAnswer) {
    note_fleet(2 * DevicesSeen::kDevicesMax);
    reports_.note("x/1", now_);
    sets_.leaderless = GroupId(2);
    reports_.hurry();
    EXPECT_LE(reports_.deadline(), now_);
    pass(0);
    EXPECT_EQ(answer(1).size(), DevicesSeen::kDevicesMax);
    pass(0);
    answer(1, std::nullopt);
    EXPECT_TRUE(reports_.idle());
    EXPECT_EQ(reports_.dropped(), DevicesSeen::kDevicesMax + 1);
}

TEST_F(SeenReportsTest, ANoteIsHeldUntilItsSetHasStoredIt) {
    reports_.note("a/1", now_);
    EXPECT_TRUE(reports_.holds("a/1"));
    EXPECT_FALSE(reports_.holds("a/2"));
    pass(1'000);
    EXPECT_TRUE(reports_.holds("a/1"));
    answer(1, std::nullopt);
    EXPECT_TRUE(reports_.holds("a/1"));
    pass(1'000);
    answer(1);
    EXPECT_FALSE(reports_.holds("a/1"));
}

TEST_F(SeenReportsTest, WhatWaitsIsBounded) {
    note_fleet(SeenReports::kWaitingMax + 2);
    note_fleet(1);
    EXPECT_EQ(reports_.dropped(), 2U);
}

}  // namespace
}  // namespace causeway::net::seen_reports_test
