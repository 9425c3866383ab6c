// Decides by a job's counts alone when it stops or ends a stage (docs/devices/commands.md). Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/shadow/model.h"

namespace causeway::state::stages {

// A silent device counts as a failure, and so as an answer.
[[nodiscard]] std::uint64_t failed_device_count(const shadow::JobRow& job);
[[nodiscard]] std::uint64_t answered_device_count(const shadow::JobRow& job);
[[nodiscard]] std::uint64_t devices_left_to_admit_in_stage(const shadow::JobRow& job);
[[nodiscard]] bool is_last_stage(const shadow::JobRow& job);
// The timeout runs once the device has the request.
[[nodiscard]] std::uint32_t silence_timeout_s(const shadow::Plan& plan);

// Returns why the job must stop; empty if it may go on.
[[nodiscard]] std::string failure_stop_reason(const shadow::JobRow& job, std::uint64_t answers_min);

// Returns why a running job without a timer waits, if that may take long. Otherwise empty.
[[nodiscard]] std::string wait_reason(const shadow::JobRow& job);

struct NextStep {
    enum class Kind : std::uint8_t { kWait, kFinish, kStop, kNextStage };
    Kind kind{};
    SetMs wait_until = 0;  // kWait ends then; 0: at the next notification.
    std::string stop_reason{};
    std::uint8_t next_stage = 0;
};
// Decides what a running job does next when it has nothing to send.
[[nodiscard]] NextStep decide_next_step(const shadow::JobRow& job, SetMs now);

}  // namespace causeway::state::stages
