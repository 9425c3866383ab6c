#include "gateway/program/cli/devices/login_estimate.h"

#include <string>

#include <gtest/gtest.h>

#include "gateway/access/auth/password.h"

namespace causeway::root {
namespace {

std::string estimate_of(int devices, const std::string& members, const char* cost = "full") {
    LoginEstimate estimate(cost);
    for (int i = 0; i < devices; ++i) {
        estimate.add(R"({"product": "p", "name": "d", )" + members + "}");
    }
    return estimate.text();
}

TEST(LoginEstimate, FollowsTheCostOfClearPasswords) {
    const std::string clear = R"("password": "horse")";
    const std::string text = estimate_of(4'000, clear);
    EXPECT_NE(text.find("about 3m to let these 4000 devices"), std::string::npos) << text;
    EXPECT_NE(text.find("24s if it has 16"), std::string::npos) << text;
    EXPECT_EQ(estimate_of(4'000, clear, "light"), "");
    EXPECT_EQ(estimate_of(4'000, clear, "none"), "");
}

TEST(LoginEstimate, FollowsTheCostOfImportedHashes) {
    const auto hashed = [](const std::string& hash) { return R"("passwords": [")" + hash + "\"]"; };
    const std::string text = estimate_of(300, hashed("$2b$13$" + std::string(53, '.')), "none");
    EXPECT_NE(text.find("about 2m to let these 300 devices"), std::string::npos) << text;
    EXPECT_EQ(estimate_of(4'000, hashed(auth::hash_generated_password("cwp_x"))), "");
}

TEST(LoginEstimate, LeavesOutWhatTheHubRefuses) {
    EXPECT_EQ(estimate_of(4'000, R"("password": "horse", "unknown": 1)"), "");
}

}  // namespace
}  // namespace causeway::root
