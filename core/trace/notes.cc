#include "core/trace/notes.h"

#include <utility>

namespace causeway::trace {

std::uint32_t& Notes::count_of(std::uint64_t key) {
    constexpr std::size_t kCountsMax = 1'536;
    if (counts_.size() == kCountsMax) {
        older_counts_ = std::exchange(counts_, {});
    }
    const auto [at, is_new] = counts_.try_emplace(key, 0);
    if (const auto older = older_counts_.find(key); is_new && older != older_counts_.end()) {
        at->second = older->second;
    }
    return at->second;
}

Step* Notes::add(const Mark& mark, StepKind kind, Copy copy, std::string_view detail,
                 Outcome outcome) {
    std::uint32_t& count = count_of(mark.message << 16U | static_cast<std::uint64_t>(kind) << 8U |
                                    static_cast<std::uint64_t>(copy.branch) << 4U |
                                    static_cast<std::uint64_t>(outcome));
    if (count > kStepsOfKindMax) {
        return nullptr;
    }
    if (count++ == kStepsOfKindMax) {
        steps_.push_back(make_step(mark, kind, {copy.branch},
                                   "further steps of this kind are not shown", Outcome::kSkipped));
        return nullptr;
    }
    return &steps_.emplace_back(make_step(mark, kind, copy, detail, outcome));
}

void Notes::give_all(Recorder* recorder) {
    constexpr std::size_t kIdleStepsMax = 64;
    if (recorder != nullptr) {
        for (Step& step : steps_) {
            recorder->record(std::move(step));
        }
    }
    steps_.clear();
    if (steps_.capacity() > kIdleStepsMax) {
        steps_.shrink_to_fit();
    }
}

}  // namespace causeway::trace
