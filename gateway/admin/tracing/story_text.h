// A story in words, and as the JSON of docs/operate/trace.md. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/admin/tracing/story.h"

namespace causeway::tracing {

[[nodiscard]] std::string_view name_of(trace::StepKind kind);
[[nodiscard]] std::string_view name_of(trace::Branch branch);
[[nodiscard]] std::string_view name_of(trace::Outcome outcome);
// A text that identifies the step, and is the same on every replica.
[[nodiscard]] std::string identity_of(const trace::Step& step);
// A delay as "0.25 ms" or "1.50 s". Precondition: `delay_us` is not negative.
[[nodiscard]] std::string delay_text(std::int64_t delay_us);

// Each appends JSON on one line.
void put_story(const Story& story, std::string& out);
void put_gaps(const std::vector<Gap>& gaps, std::string& out);

}  // namespace causeway::tracing
