#include "gateway/program/cli/watch/status_report.h"

#include <string>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace causeway::root {
namespace {

// The answers of a healthy hub that is too old for all paths but the first.
nlohmann::json healthy_answers() {
    return nlohmann::json::parse(R"({"/v1/overview": {
        "health": {"reasons": []}, "cluster": "c", "node": "n1", "level": 17, "totals": {},
        "rates": {}, "nodes": [{"id": 1, "name": "n1", "alive": true}],
        "sets": [{"set": 0, "leader": 1, "replicas": [{"alive": true}, {"alive": false}]}]}})");
}

void expect_on_screen(const nlohmann::json& report, const std::string& words) {
    const std::string text = status_text(report, 0);
    EXPECT_NE(text.find(words), std::string::npos) << words << " is not in\n" << text;
}

TEST(StatusReport, BacklogsUpgradesAndStandingByAreNoProblems) {
    nlohmann::json answers = healthy_answers();
    answers.update(nlohmann::json::parse(R"({
        "/healthz": {"problems": ["campus: the other one serves; see causeway campus status"]},
        "/v1/cluster": {"upgrade": {"stage": "ready", "level": 18, "waits_for": []}},
        "/v1/queues": {"queues": [{"name": "a", "messages": 1}, {"name": "b", "messages": 9},
                                  {"name": "parked.rule.r", "messages": 0}]},
        "/v1/sinks": {"sinks": [{"id": "hook", "state": "paused", "backlog": 4}]}})"));
    const nlohmann::json report = status_report(answers);
    EXPECT_EQ(report.at("ok"), true);
    expect_on_screen(report, "control: led by n1, 1 of 2 replicas");
    expect_on_screen(report, "3; waiting: 9 in b, 1 in a\n");
    expect_on_screen(report, "4 in hook (paused)");
    expect_on_screen(report, "is not finished; `causeway cluster upgrade finish`");
    expect_on_screen(report, "the other one serves");
}

TEST(StatusReport, NamesTheClusterOnlyIfItHasAName) {
    nlohmann::json answers = healthy_answers();
    expect_on_screen(status_report(answers), "Cluster  c, format level 17");
    answers["/v1/overview"]["cluster"] = "";
    expect_on_screen(status_report(answers), "Cluster  format level 17");
}

TEST(StatusReport, EachFaultAloneIsAProblem) {
    for (const char* fault :
         {R"({"/healthz": {"problems": ["rules: a file is refused"]}})",
          R"({"/v1/queues": {"queues": [{"name": "parked.x", "messages": 1}]}})",
          R"({"/v1/sinks": {"sinks": [{"id": "hook", "state": "failing"}]}})",
          R"({"/v1/alarms": "HTTP 503"})"}) {
        nlohmann::json answers = healthy_answers();
        answers.update(nlohmann::json::parse(fault));
        const nlohmann::json report = status_report(answers);
        EXPECT_EQ(report.at("ok"), false) << fault;
        EXPECT_EQ(report.at("problems").size(), 1U) << fault;
    }
}

TEST(StatusReport, AnAlarmIsToldOnceWithItsRemedy) {
    nlohmann::json answers = healthy_answers();
    answers["/v1/overview"]["health"]["reasons"].push_back("It fails.");
    answers.update(nlohmann::json::parse(R"({
        "/v1/sinks": {"sinks": [{"id": "hook", "state": "failing"}]},
        "/v1/alarms": {"alarms": [{"id": "sink_failing/hook", "severity": "warning",
                                   "cause": "It fails.", "remedy": "Start it."}]}})"));
    const nlohmann::json report = status_report(answers);
    EXPECT_EQ(report.at("ok"), false);
    EXPECT_TRUE(report.at("problems").empty());
    expect_on_screen(report, "sink_failing/hook (warning): It fails. Start it.");
}

TEST(StatusReport, ManySetsWithoutAMajorityFitOneScreenWithTheRemedy) {
    nlohmann::json answers = healthy_answers();
    nlohmann::json& overview = answers["/v1/overview"];
    for (int set = 1; set <= 64; ++set) {
        overview["sets"].push_back({{"set", set}, {"leader", 0}, {"replicas", nullptr}});
        overview["health"]["reasons"].push_back("set " + std::to_string(set) + " has no leader");
    }
    overview["health"]["reasons"].push_back("a majority of the voters does not answer");
    const nlohmann::json report = status_report(answers);
    expect_on_screen(report, "6, 7, and 57 more: no leader");
    expect_on_screen(report, "a majority of the voters");
    expect_on_screen(report, "and 58 more, which --json shows");
}

}  // namespace
}  // namespace causeway::root
