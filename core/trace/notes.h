// Where pure code puts the steps of traced messages until its driver records them. It bounds the
// steps of each message, which may have 100,000 subscribers or be tried for a day. One thread.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/trace/trace.h"

namespace causeway::trace {

class Notes {
public:
    // Adds a step and returns it, valid until the next call, so that more fields can be set. Null:
    // the message already has kStepsOfKindMax steps of this kind and outcome.
    Step* add(const Mark& mark, StepKind kind, Copy copy = {}, std::string_view detail = {},
              Outcome outcome = Outcome::kOk);
    // Adds a step for the mark in `body`. Null also if the body has no mark.
    Step* add(std::string_view body, StepKind kind, Copy copy = {}, std::string_view detail = {},
              Outcome outcome = Outcome::kOk) {
        return is_marked(body) ? add(read_mark(body), kind, copy, detail, outcome) : nullptr;
    }

    [[nodiscard]] std::vector<Step>& all() { return steps_; }
    [[nodiscard]] const std::vector<Step>& all() const { return steps_; }
    // Effect: moves all steps to `recorder`, or drops them if it is null.
    void give_to(Recorder* recorder) {
        if (!steps_.empty()) {
            give_all(recorder);
        }
    }

private:
    std::uint32_t& count_of(std::uint64_t key);
    void give_all(Recorder* recorder);

    std::vector<Step> steps_;
    // When counts_ is full it replaces older_counts_, so the counts that are in use stay.
    absl::flat_hash_map<std::uint64_t, std::uint32_t> counts_;
    absl::flat_hash_map<std::uint64_t, std::uint32_t> older_counts_;
};

}  // namespace causeway::trace
