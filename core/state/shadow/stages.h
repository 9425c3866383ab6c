// Decides by a job's counts alone when it stops or ends a stage (docs/devices/commands.md). Pure.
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
// How long a device that has the request may stay silent.
[[nodiscard]] std::uint32_t silence_s(const shadow::Plan& plan);

// Why the job must stop; empty: it need not.
[[nodiscard]] std::string too_many_failures(const shadow::JobRow& job, std::uint64_t answers_min);

// Why a running job without a timer waits, if that may take long. Otherwise empty.
[[nodiscard]] std::string long_wait(const shadow::JobRow& job);

struct Verdict {
    enum class Kind : std::uint8_t { kWait, kFinish, kStop, kNextStage };
    Kind kind{};
    SetMs until = 0;    // of kWait; 0: until the job gets a notification
    std::string why{};  // of kStop
    std::uint8_t stage = 0;
};
// Decides what a running job does next when it has nothing to send.
[[nodiscard]] Verdict judge(const shadow::JobRow& job, SetMs now);

}  // namespace causeway::state::stages
