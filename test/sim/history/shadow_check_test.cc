#include "test/sim/history/shadow_check.h"

#include <gtest/gtest.h>

namespace causeway::sim::shadow_check_test {
namespace {

using Kind = ShadowHistory::Request::Kind;

// An update, a read, a deletion, an update that is too late for it, and a job with one command.
ShadowHistory good() {
    ShadowHistory history;
    history.requests = {
        {Kind::kUpdate, "s", 10, 20, "a", "", 0, false, true, {{200, 1}}},
        {Kind::kGet, "s", 30, 40, "", "", {}, false, true, {{200, 1, {{"a", 0}}}}},
        {Kind::kDelete, "s", 35, 60, "", "", {}, false, true, {{200, 2}}},
        {Kind::kUpdate, "s", 70, 80, "a", "", 1, false, true, {{409, 2}}},
    };
    ShadowHistory::Command& command = history.commands[{"p/d", "j"}];
    command.is_watched = command.end_was_delivered = true;
    command.replies = {{"failed", "1"}};
    command.sightings = {{"pending", "", 10, 20}, {"failed", "1", 0, 30}};
    command.state = "failed";
    history.jobs.push_back({"j", {"p/d"}, "", false, {{{{"failed", 1}}}}, {{"p/d", "failed"}}});
    return history;
}

std::string rule_broken_by(void (*fault)(ShadowHistory&, ShadowHistory::Command&)) {
    ShadowHistory history = good();
    fault(history, history.commands.begin()->second);
    const std::vector<std::string> all = check_shadows(history);
    return all.empty() ? "" : all.front().substr(0, all.front().find(':'));
}

TEST(ShadowCheck, AGoodHistoryPasses) { EXPECT_TRUE(check_shadows(good()).empty()); }

// The simulation's planted bugs break the other rules.
TEST(ShadowCheck, FindsFaultsOfShadows) {
    EXPECT_EQ(rule_broken_by([](auto& h, auto&) { h.requests[1].answers.clear(); }), "shadow lost");
    EXPECT_EQ(rule_broken_by([](auto& h, auto&) { h.requests[1].answers[0].values.clear(); }),
              "shadow state");
    EXPECT_EQ(rule_broken_by([](auto& h, auto&) {
                  h.requests[1].call = 61;
                  h.requests[1].done = 62;
              }),
              "shadow order");
}

TEST(ShadowCheck, FindsFaultsOfCommandsAndJobs) {
    EXPECT_EQ(rule_broken_by([](auto&, auto& c) { c.sightings[0].call = 31; }), "command outcome");
    EXPECT_EQ(rule_broken_by([](auto&, auto& c) { c.replies.clear(); }), "command outcome");
    EXPECT_EQ(rule_broken_by([](auto&, auto& c) { c.sent_to = 31; }), "command retained");
    EXPECT_EQ(rule_broken_by([](auto&, auto& c) { c.end_was_delivered = false; }), "command lost");
    EXPECT_EQ(rule_broken_by([](auto&, auto& c) { c.state.clear(); }), "job passed");
    EXPECT_EQ(rule_broken_by([](auto&, auto& c) { c.state = "expired"; }), "job counts");
    EXPECT_EQ(rule_broken_by([](auto& h, auto&) { ++h.jobs[0].reports[0].counts["pending"]; }),
              "job counts");
}

}  // namespace
}  // namespace causeway::sim::shadow_check_test
