// How much the rules may still add to the log's entry for one message. Internal to rules/engine.
//
// Outputs, error actions and observations each have a part of their own, which is all that a small
// message has. A large one adds a shared part. What does not fit its own part takes the shared one
// first, so that it leaves other rules theirs.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "rules/engine/limits.h"
#include "rules/engine/message_view.h"

namespace causeway::rules {

class OutputBudget {
public:
    // kMany is for a FOREACH with more results than EvalLimits::outputs, and has no bytes itself.
    enum Part : std::uint8_t { kOutputs, kErrors, kKept, kMany };

    void begin(const EvalLimits& limits, const MessageView& message) {
        left_ = {limits.output_bytes, 2 * limits.output_bytes, 2 * limits.output_bytes, 0};
        outputs_max_ = limits.outputs;
        outputs_ = shared_ = context_ = 0;
        shared_is_used_ = false;
        to_park_ = kToParkBytes;
        if (growth_of(message.payload.size()) != 0) {
            grow(limits, message);
        }
    }

    // The size of the largest output that fits `part`.
    [[nodiscard]] std::size_t room(Part part) const {
        const std::size_t held = part == kMany ? std::min(shared_, for_errors_) : 0;
        return std::min(left_[part] + shared_ - held, kOneBytesMax);
    }
    // The bytes left in `part` itself, without the shared part.
    [[nodiscard]] std::size_t own_room(Part part) const { return left_[part]; }
    // An upper bound on how many results of one rule can fit.
    [[nodiscard]] std::size_t results_max() const {
        return std::max(outputs_max_, shared_ / kFramingBytes);
    }
    // Effect: kMany leaves room for an error action of `bytes`.
    void keep_for_errors(std::size_t bytes) {
        for_errors_ = bytes - std::min(bytes, left_[kErrors]);
    }
    // Effect: takes the bytes for one output, which has `lists` properties and tags. False: the
    // output does not fit, and nothing has changed.
    [[nodiscard]] bool take_output(Part part, std::size_t bytes, std::size_t lists);
    // Precondition: `bytes` fit `part`.
    void take(Part part, std::size_t bytes) {
        const std::size_t shared = bytes <= left_[part] ? 0 : std::min(bytes, shared_);
        left_[part] -= bytes - shared;
        shared_ -= shared;
        shared_is_used_ = shared_is_used_ || shared != 0;
    }
    // Takes the bytes for a parked failure, for which there is a reserve. False: they do not fit.
    [[nodiscard]] bool take_to_park(std::size_t bytes);
    // Effect: moves bytes from kErrors and kKept to kOutputs for a large payload of a bridge.
    void make_room_to_forward(std::size_t payload_bytes);

private:
    static constexpr std::size_t kOneBytesMax = (4U << 20U) + (256U << 10U);  // about a packet
    static constexpr std::size_t kFramingBytes = 160;  // with an id, a time and the mark of a trace
    static constexpr std::size_t kToParkBytes = 32U << 10U;
    static constexpr std::size_t kListFramingBytes = 8;

    void grow(const EvalLimits& limits, const MessageView& message);

    std::array<std::size_t, 4> left_{};  // by Part
    std::size_t shared_ = 0;
    std::size_t to_park_ = 0;
    bool shared_is_used_ = false;
    std::size_t for_errors_ = 0;  // of shared_
    std::size_t outputs_ = 0;     // outputs that have not paid for their framing
    std::size_t outputs_max_ = 0;
    std::size_t origin_ = 0;   // bytes of the topic and client id, stored with each output
    std::size_t context_ = 0;  // bytes of the sender's trace context, carried by each output
};

}  // namespace causeway::rules
