#include "gateway/admin/sealing/progress.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace causeway::sealing {
namespace {

using keyring::Agreement;
using testing::ElementsAre;
using testing::HasSubstr;

NodeReport with_keys(const std::string& name, std::vector<std::string> keys) {
    NodeReport report;
    report.keys = std::move(keys);
    return report_of(name, to_text(report));
}

TEST(SealingProgress, AKeyIsAgreedOnWhenEveryNodeHasItFirst) {
    const Agreement before{{"b", "a"}, true};
    const NodeReport ready = with_keys("n1", {"a", "b"});
    EXPECT_EQ(progress_of(before, {ready, ready}).next, (Agreement{{"a", "b"}, false}));
    for (const auto& [other, why] :
         {std::pair(with_keys("n2", {"b", "a"}), "n2 has key b"),
          std::pair(report_of("n2", "{}"), "n2 has no key"),
          std::pair(report_of("n2", std::nullopt), "n2 does not answer")}) {
        const Progress progress = progress_of(before, {other, ready});
        EXPECT_EQ(progress.state, State::kWaiting);
        EXPECT_FALSE(progress.next);
        EXPECT_THAT(progress.waits, ElementsAre(HasSubstr(why)));
    }
}

TEST(SealingProgress, ASilentNodeMattersOnlyWhileThereIsWork) {
    const std::vector nodes{with_keys("n1", {"a"}), report_of("n2", std::nullopt)};
    EXPECT_EQ(progress_of({{"a"}, false}, nodes).waits.size(), 1U);
    const Progress sealed = progress_of({{"a"}, true}, nodes);
    EXPECT_EQ(sealed.state, State::kSealed);
    EXPECT_TRUE(sealed.waits.empty());
    EXPECT_EQ(progress_of({}, {nodes.back()}).state, State::kOff);
}

}  // namespace
}  // namespace causeway::sealing
