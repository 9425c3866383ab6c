// How devices are counted by the end of their certificates, and the metric of that.
#include "gateway/admin/usage/certificate_census.h"

#include <algorithm>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "core/base/digits.h"

namespace causeway::usage::certificate_census_test {
namespace {

constexpr std::int64_t kHourS = 3'600;
constexpr std::int64_t kDayS = 24 * kHourS;
constexpr std::uint64_t kNowS = 2'000'000'000;

class Census : public testing::Test {
protected:
    Census() {
        catalogue.products.emplace("p", product);
        examined.certificate_fingerprint = std::string(32, 'f');
    }

    std::string state() {
        examined.record = {"p/d", 1, auth::encode(device)};
        alarms::CertificatesByProduct counts;
        count_certificate(examined, catalogue, kNowS, counts);
        const alarms::DeviceCertificates& of = counts["p"];
        return concat(of.valid != 0 ? "valid" : "", of.ending != 0 ? "ending" : "",
                      of.urgent != 0 ? "!" : "", of.ended != 0 ? "ended" : "",
                      of.lapsed != 0 ? "lapsed" : "");
    }
    std::string shown_with(std::int64_t left_s) {
        examined.certificate_ends_s = kNowS + left_s;
        return state();
    }
    std::string issued_with(std::int64_t life_s, std::int64_t left_s) {
        device.enrolled.certificates = {
            {std::string(32, '1'), to_hex(examined.certificate_fingerprint), std::string(16, 'a'),
             kNowS + left_s - life_s, kNowS + left_s, auth::IssuedCertificate::State::kCurrent}};
        return state();
    }

    std::shared_ptr<auth::Product> product = std::make_shared<auth::Product>();
    auth::Catalogue catalogue;
    auth::Device device;
    shadow::ExaminedDevice examined;
};

TEST_F(Census, ACertificateEndsSoonForAMonthAndHasEndedForAnother) {
    EXPECT_EQ(shown_with(31 * kDayS), "valid");
    EXPECT_EQ(shown_with(30 * kDayS), "ending");
    EXPECT_EQ(shown_with(3 * kDayS), "ending!");
    EXPECT_EQ(shown_with(0), "ended");
    EXPECT_EQ(shown_with(-30 * kDayS), "ended");
    EXPECT_EQ(shown_with(-31 * kDayS), "lapsed");
    examined.last_seen_s = kNowS;
    EXPECT_EQ(shown_with(-60), "ended");
    EXPECT_EQ(shown_with(-kDayS), "lapsed") << "it logs in without its certificate";
}

TEST_F(Census, AShortLifeHasAShortNotice) {
    product->enrolment.days = 10;
    EXPECT_EQ(shown_with(25 * kHourS), "valid");
    EXPECT_EQ(shown_with(23 * kHourS), "ending");
    EXPECT_EQ(issued_with(kDayS, 4 * kHourS), "valid") << "what was issued goes first";
    EXPECT_EQ(issued_with(kDayS, 2 * kHourS), "ending");
    EXPECT_EQ(issued_with(3'650 * kDayS, 31 * kDayS), "valid");
}

TEST_F(Census, WhoIsShutOutOnPurposeDoesNotCount) {
    EXPECT_EQ(shown_with(-1), "ended");
    device.enabled = false;
    EXPECT_EQ(state(), "");
    device.enabled = true;
    product->enabled = false;
    EXPECT_EQ(state(), "");
    product->enabled = true;
    EXPECT_EQ(issued_with(kDayS, -1), "ended");
    device.enrolled.certificates[0].state = auth::IssuedCertificate::State::kRevoked;
    EXPECT_EQ(state(), "");
    device.enrolled = {.barred = true};
    EXPECT_EQ(state(), "");
    device.enrolled = {};
    examined.certificate_fingerprint.clear();
    EXPECT_EQ(state(), "");
}

TEST(CertificateMetrics, TheProductsInTroubleGetTheSeries) {
    alarms::CertificatesByProduct counts;
    for (int n = 0; n < 300; ++n) {
        counts[concat("p", 1'000 + n)].valid = 2;
    }
    counts["z"].ended = 7;
    const std::string text = certificate_metrics(counts);
    EXPECT_EQ(std::ranges::count(text, '{'), 4 * (kCertificateSeriesMax + 1));
    EXPECT_NE(text.find("{product=\"z\",state=\"ended\"} 7\n"), std::string::npos);
    EXPECT_NE(text.find("{product=\"*\",state=\"valid\"} 402\n"), std::string::npos);
}

}  // namespace
}  // namespace causeway::usage::certificate_census_test
