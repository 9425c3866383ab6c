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
    // Returns the step, for more fields, until the next call. Null: the message has had
    // kStepsOfKindMax like it.
    Step* add(const Mark& mark, StepKind kind, Copy copy = {}, std::string_view detail = {},
              Outcome outcome = Outcome::kOk);
    // The same if the body has a mark.
    Step* add(std::string_view body, StepKind kind, Copy copy = {}, std::string_view detail = {},
              Outcome outcome = Outcome::kOk) {
        return is_marked(body) ? add(read_mark(body), kind, copy, detail, outcome) : nullptr;
    }

    [[nodiscard]] std::vector<Step>& all() { return steps_; }
    [[nodiscard]] const std::vector<Step>& all() const { return steps_; }
    // Effect: none is left. `recorder` may be null.
    void give_to(Recorder* recorder) {
        if (!steps_.empty()) {
            give_all(recorder);
        }
    }

private:
    std::uint32_t& count_of(std::uint64_t key);
    void give_all(Recorder* recorder);

    std::vector<Step> steps_;
    // When the first is full it replaces the second, so the counts that are in use stay.
    absl::flat_hash_map<std::uint64_t, std::uint32_t> counts_;
    absl::flat_hash_map<std::uint64_t, std::uint32_t> older_counts_;
};

}  // namespace causeway::trace
