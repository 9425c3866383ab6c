// A filter reads only the retained messages near those that it matches.
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/random.h"
#include "core/message/topic.h"
#include "test/core/state/rig.h"

namespace causeway::state::retained_test {

class RetainedSeeks : public ::testing::Test {
protected:
    RetainedSeeks() { rig.rise(); }

    void retain(const std::set<std::string>& topics) {
        std::vector<std::string> commands;
        const std::string body = make_body({}, "x");
        for (const std::string& topic : topics) {
            Publish command;
            command.topic = topic;
            command.body = body;
            command.retain = true;
            encode(CommandHeader{}, command, commands.emplace_back());
        }
        rig.entry(commands);
    }
    std::set<std::string> replay(std::string_view filter) {
        std::set<std::string> topics;
        rig.subscribe(stream, epoch, filter, 0);
        for (steps = 0;; ++steps, rig.step()) {
            for (const Message& message : rig.outputs(stream).messages) {
                topics.emplace(message.topic.view());
            }
            if (!rig.machine().has_work()) {
                return topics;
            }
        }
    }

    Rig rig{Rig::Mode::kLive};
    StreamId stream = rig.hello(1);
    std::uint64_t epoch = rig.open(stream, "app", 1);
    int steps = 0;
};

TEST_F(RetainedSeeks, AnInnerPlusTakesNoStepForWhatItPasses) {
    std::set<std::string> topics;
    for (int i = 0; i < 2000; ++i) {
        topics.insert("site/" + std::to_string(i % 10) + "/d" + std::to_string(i) + "/state");
    }
    retain(topics);
    EXPECT_EQ(replay("site/+/d7/state"), std::set<std::string>{"site/7/d7/state"});
    EXPECT_LE(steps, 1);
}

TEST_F(RetainedSeeks, NoFilterMissesATopic) {
    constexpr std::uint64_t kSeed = 87;
    Random random(kSeed);
    const auto path_of = [&random](const std::vector<std::string>& levels) {
        std::string path = levels[random.below(levels.size())];
        for (std::uint64_t more = random.below(4); more != 0; --more) {
            path += "/" + levels[random.below(levels.size())];
        }
        return path;
    };
    std::set<std::string> topics;
    while (topics.size() < 300) {  // '-' sorts before the slash, and '0' behind it.
        topics.insert(path_of({"", "a", "a-", "a0", "b", "$a"}));
        topics.erase("");
    }
    retain(topics);
    for (int i = 0; i < 150; ++i) {
        const std::string filter =
            path_of({"", "a", "a-", "b", "+", "+"}) + (i % 3 == 0 ? "/#" : "");
        std::set<std::string> matching = topics;
        std::erase_if(matching, [&](const auto& topic) { return !topic_matches(filter, topic); });
        if (!filter.empty()) {
            EXPECT_EQ(replay(filter), matching) << filter << ", seed " << kSeed;
            rig.run(stream, NextPage{epoch});
        }
    }
}

}  // namespace causeway::state::retained_test
