// When a job stops, and when its stage is over, judged by its counts alone (docs/commands.md).
// Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/shadow/model.h"

namespace causeway::state::stages {

// A silent device counts as a failure, and so as an answer.
[[nodiscard]] std::uint64_t failures(const shadow::JobRow& job);
[[nodiscard]] std::uint64_t answers(const shadow::JobRow& job);
// How many more devices the present stage takes.
[[nodiscard]] std::uint64_t room(const shadow::JobRow& job);
[[nodiscard]] bool is_last(const shadow::JobRow& job);
// How long a device that has the request may say nothing.
[[nodiscard]] std::uint32_t silence_s(const shadow::Plan& plan);

// Why the job must stop; empty: it need not.
[[nodiscard]] std::string too_many_failures(const shadow::JobRow& job, std::uint64_t answers_min);

// Of a running job that has no timer: what keeps it, if that may take long. Else it is empty.
[[nodiscard]] std::string long_wait(const shadow::JobRow& job);

struct Verdict {
    enum class Kind : std::uint8_t { kWait, kFinish, kStop, kNextStage };
    Kind kind{};
    SetMs until = 0;    // of kWait; 0: until the job hears something
    std::string why{};  // of kStop
    std::uint8_t stage = 0;
};
// Of a running job that has nothing to send.
[[nodiscard]] Verdict judge(const shadow::JobRow& job, SetMs now);

}  // namespace causeway::state::stages
