// What the rules may spend on one message. Source: docs/rules/rules.md, "What happens when".
#pragma once

#include <cstddef>
#include <cstdint>

namespace causeway::rules {

// The budgets of a small message. Beyond one, the rule at work fails with FailReason::kBudget.
// `steps`, `output_bytes` and `outputs` are shared by all rules and republishes of the message.
struct EvalLimits {
    std::uint64_t steps_per_rule = 20'000;
    std::uint64_t steps = 1'000'000;
    std::size_t scratch_bytes = 1U << 20U;  // of the values that one rule makes
    // Of bodies, keys and properties. Error actions have twice as much, and so have observations.
    std::size_t output_bytes = 256U << 10U;
    std::size_t outputs = 1024;
    // The most that a large message adds to `output_bytes`. 0: what fits the smallest log.
    std::size_t grown_output_bytes_max = 0;
    std::uint32_t suspend_after = 100;  // evaluations over budget in a row; 0: never suspended
    bool parks = true;  // else what a rule fails on, and what a sink gives up, is dropped
    std::size_t payload_bytes_as_json = 4U << 20U;  // a larger payload is bytes
    std::size_t payload_depth = 64;                 // the nesting of a value in a payload
};

// The budgets grow by these amounts for each byte that growth_of() counts.
inline constexpr std::uint64_t kRuleStepsPerByte = 4;
inline constexpr std::uint64_t kSharedStepsPerByte = 16;
inline constexpr std::size_t kScratchBytesPerByte = 16;
// The output budget grows by this amount for each byte of a payload that is not small.
inline constexpr std::size_t kOutputBytesPerByte = 128;

[[nodiscard]] constexpr std::size_t growth_of(std::size_t payload_bytes) {
    constexpr std::size_t kSmallPayloadBytes = 1024;
    return payload_bytes > kSmallPayloadBytes ? payload_bytes - kSmallPayloadBytes : 0;
}

}  // namespace causeway::rules
