// What the background jobs on streams are given from outside.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "core/streaming/cursor.h"

namespace causeway::upkeep {

namespace cursor = streaming::cursor;

// Effect: appends what one rule makes of a message at the time `at`. False: the rule has failed.
using Rule = std::function<bool(const Publish& message, SetMs at, std::string& outputs)>;

struct Options {
    std::function<bool(GroupId set)> leads{};
    // Returns the rule of a backfill; empty if that rule is not active in the job's version.
    std::function<Rule(const cursor::Job& job)> rule_of{};
    std::size_t message_bytes_max = 1U << 20;  // of a published message, with topic and properties
    std::size_t keys_max = 900'000;            // of a pass of compaction; they take 25 MiB
    // Compaction leaves younger records alone, and looks at a stream no more often.
    MonoMs compaction_rest_ms = 5'000;
};

}  // namespace causeway::upkeep
