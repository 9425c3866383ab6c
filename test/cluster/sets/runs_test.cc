// What the leader logs of a run.
#include "cluster/sets/runs.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "test/core/message/runs.h"

namespace causeway::node::runs_test {
namespace {

using testing::ElementsAre;

// Its rule reads the topics that begin with "r", and tells what it has seen.
class TellingRouter final : public Router {
public:
    [[nodiscard]] bool interested(std::string_view topic) const override {
        ++asked;
        return topic.starts_with('r');
    }
    std::uint64_t route(const Publish& publish, SetMs /*now*/, std::string& outputs) override {
        outputs.append(publish.username).append(parse_body(publish.body).payload);
        outputs.append(padding, ' ');
        return 9;
    }
    mutable int asked = 0;
    std::size_t padding = 0;
};

// A line for each part, and in it "number-behind topic=payload:outputs" for each message.
std::vector<std::string> logged(Router& rules, std::string_view messages) {
    const PublishCosts costs;
    RunRuleEvaluator router(rules, costs, {CommandKind::kRun, 7, 10, 2},
                            PublishRun{1, "c", true, "t", "ann", "host", "facts", {}, messages});
    std::vector<std::string> parts;
    std::string scratch;
    while (!router.done() && router.evaluate_next_subrun(1, scratch) != 0) {
        std::string command;
        router.append_subrun_command(command);
        ByteReader in(command);
        CommandHeader header;
        PublishRun run;
        EXPECT_TRUE(decode_header(in, header) && decode(in, run));
        EXPECT_TRUE(run.username.empty() && run.peer_host.empty() && run.device.empty());
        std::string& text = parts.emplace_back();
        for (RunReader reader(header, run); reader.next();) {
            const Publish& one = reader.publish();
            EXPECT_EQ(one.rule_version, one.outputs.empty() ? 0U : 9U);
            text += std::to_string(reader.header().seq) + "-";
            text += std::to_string(reader.header().behind) + " ";
            text.append(one.topic).append("=").append(parse_body(one.body).payload).append(":");
            text.append(one.outputs.substr(0, 4)).append(" ");
        }
    }
    return parts;
}

TEST(RunRuleEvaluator, EachMessageKeepsItsOwnOutputsAndATopicIsLookedAtOnce) {
    TellingRouter rules;
    EXPECT_THAT(logged(rules, run_messages({"", "", "r", "", "u", "r", "u"})),
                ElementsAre("10-2 t=1: 11-3 t=2: 12-4 r=3:ann3 13-5 r=4:ann4 14-6 u=5: "
                            "15-7 r=6:ann6 16-8 u=7: "));
    EXPECT_EQ(rules.asked, 5);
}

TEST(RunRuleEvaluator, LargeOutputsCutTheRun) {
    TellingRouter rules;
    rules.padding = kRunBytesMax / 2;
    EXPECT_THAT(logged(rules, run_messages({"r", "", "", "u", "r", ""})),
                ElementsAre("10-2 r=1:ann1 11-3 r=2:ann2 ",
                            "12-4 r=3:ann3 13-5 u=4: 14-6 r=5:ann5 ", "15-7 r=6:ann6 "));
}

}  // namespace
}  // namespace causeway::node::runs_test
