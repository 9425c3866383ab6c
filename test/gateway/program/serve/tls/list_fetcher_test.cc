// When the address of a revocation list is asked, and how it is configured.
#include "gateway/program/serve/tls/list_fetcher.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace causeway::root::list_fetcher_test {
namespace {

constexpr std::int64_t kStartS = 1'800'000'000;
constexpr std::int64_t kWeekS = std::int64_t{7} * 86'400;

class Fetching : public testing::Test {
protected:
    // Returns the pause after each of so many fetches.
    std::vector<std::int64_t> pauses(std::size_t count, bool fail, std::int64_t due_s) {
        std::vector<std::int64_t> all;
        while (all.size() < count) {
            schedule.note(fail, due_s, now_s);
            for (all.push_back(0); !schedule.is_due(now_s); ++now_s) {
                ++all.back();
            }
        }
        return all;
    }

    using Pauses = std::vector<std::int64_t>;
    FetchSchedule schedule;
    std::int64_t now_s = kStartS;
};

TEST_F(Fetching, AListIsFetchedHourlyAndWellBeforeItIsDue) {
    EXPECT_TRUE(schedule.is_due(now_s));
    EXPECT_EQ(pauses(2, false, now_s + kWeekS), (Pauses{3'600, 3'600}));
    EXPECT_EQ(pauses(1, false, INT64_MAX), Pauses{3'600});
    EXPECT_EQ(pauses(3, false, now_s + 900), (Pauses{300, 200, 133}));
    EXPECT_TRUE(schedule.is_due(kStartS)) << "the clock was put back";
}

TEST_F(Fetching, FailuresBackOffAndLessSoWithoutACurrentList) {
    EXPECT_EQ(pauses(10, true, now_s + kWeekS), (Pauses{2, 4, 8, 16, 32, 64, 128, 256, 300, 300}));
    EXPECT_EQ(pauses(1, true, now_s + 90), Pauses{30});
    pauses(1, false, now_s + kWeekS);
    EXPECT_EQ(pauses(6, true, 0), (Pauses{2, 4, 8, 16, 30, 30}));
    EXPECT_EQ(pauses(1, false, now_s - 1), Pauses{30}) << "the server has an overdue list";
}

TEST_F(Fetching, FailuresMatterAfterAnHourOrAQuarterOfTheTimeLeft) {
    for (const auto& [left_s, after_s] :
         {std::pair<std::int64_t, int>(kWeekS, 3'600), {400, 100}}) {
        schedule.note(false, kStartS + left_s, kStartS);
        EXPECT_FALSE(schedule.has_failed_for_long(kStartS + left_s));
        schedule.note(true, kStartS + left_s, kStartS);
        schedule.note(true, kStartS + left_s, kStartS + 50);
        EXPECT_FALSE(schedule.has_failed_for_long(kStartS + after_s - 1));
        EXPECT_TRUE(schedule.has_failed_for_long(kStartS + after_s));
    }
}

TEST(ListAddresses, AreHttpAndNeedClientCertificates) {
    const auto fault_of = [](const std::string& keys) {
        const auto config = parse_config(
            "f", R"({"listeners": [{"type": "tls", "certificate": "c", "private_key": "k",)"
                 R"( "anonymous": true, "client_ca": "a", )" +
                     keys + "}]}");
        return config ? "" : config.error().message.substr(0, config.error().message.find(": ", 3));
    };
    const std::string verifying = R"("verify": "optional", )";
    EXPECT_EQ(fault_of(verifying + R"("crl_url": "http://127.0.0.1/a")"), "");
    EXPECT_EQ(fault_of(verifying + R"("crl_url": ["https://127.0.0.1/a"], "crl_url_ca": "b")"), "");
    for (const char* wrong : {R"("ca.crl")", R"("")", "[7]", "{}"}) {
        EXPECT_EQ(fault_of(verifying + R"("crl_url": )" + wrong), "f: listeners[0].crl_url");
    }
    EXPECT_EQ(fault_of(R"("crl_url": "http://127.0.0.1/a")"), "f: listeners[0].crl_url");
    EXPECT_EQ(fault_of(verifying + R"("crl_url_ca": "b")"), "f: listeners[0].crl_url_ca");
}

}  // namespace
}  // namespace causeway::root::list_fetcher_test
