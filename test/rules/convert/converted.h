// What the converter makes of an input, compiled and with its own tests run.
#pragma once

#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rules/convert/convert.h"
#include "rules/engine/replay.h"
#include "rules/engine/run_tests.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules {

struct Converted {
    Converted(Dialect dialect, const std::string& input) {
        auto result = convert(dialect, input, "r");
        EXPECT_TRUE(result) << result.error().message;
        made = result.value_or(Conversion{"[]", {}});
        set = compile_or_fail(made.file);
        tests = run_tests(*set);
        EXPECT_EQ(tests.failed, 0U) << made.file;
        std::vector<Note> all = made.notes;
        for (const ConvertedRule& rule : made.rules) {
            all.insert(all.end(), rule.notes.begin(), rule.notes.end());
        }
        for (const Note& note : all) {
            notes.append(name(note.kind)).append(": ").append(note.text).append("\n");
        }
    }

    // The bodies or, if `whole`, the outputs and failures, between " ; ".
    [[nodiscard]] std::string run(const std::string& message, bool whole = false) const {
        Replay replay(set);
        const Evaluation& evaluation = replay.run(read_captured("", 1, message).value(), 1);
        const std::vector<std::string> lines = replay.lines();
        std::string all;
        for (std::size_t i = 0; i < lines.size(); ++i) {
            const bool body = !whole && i < evaluation.outputs.size();
            all.append(i == 0 ? "" : " ; ").append(body ? evaluation.outputs[i].body : lines[i]);
        }
        return all;
    }

    Conversion made;
    std::shared_ptr<const RuleSet> set;
    TestReport tests;
    std::string notes;
};

// An input, and a part of the note that it must get.
using Reported = std::tuple<Dialect, std::string, const char*>;

inline void expect_reported(std::initializer_list<Reported> cases) {
    for (const auto& [dialect, input, note] : cases) {
        const Converted converted(dialect, input);
        EXPECT_FALSE(converted.made.complete()) << input;
        EXPECT_THAT(converted.notes, testing::HasSubstr(note)) << input;
        EXPECT_THAT(converted.made.file + converted.notes,
                    testing::Not(testing::HasSubstr("hush")));
    }
}

}  // namespace causeway::rules
