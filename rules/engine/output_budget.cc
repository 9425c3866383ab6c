#include "rules/engine/output_budget.h"

#include "core/trace/context.h"

namespace causeway::rules {

void OutputBudget::grow(const EvalLimits& limits, const MessageView& message) {
    // An entry may take half a segment, which is 4 MiB or more on every node. The rest of that is
    // for the other parts, and for the commands that share the entry.
    constexpr std::size_t kSpareBytes = (2U << 20U) - (192U << 10U);
    constexpr std::size_t kTraceContextBytesMax = 640;
    origin_ = message.topic.size() + message.clientid.size();
    std::size_t packet = message.payload.size() + origin_ +
                         message.properties.content_type.value_or("").size() +
                         message.properties.response_topic.value_or("").size() +
                         message.properties.correlation_data.value_or("").size();
    for (const auto& [name, value] : message.properties.user) {
        const std::size_t bytes = name.size() + value.size() + kListFramingBytes;
        packet += bytes;
        context_ += name == trace::kParentName || name == trace::kStateName ? bytes : 0;
    }
    context_ = std::min(context_, kTraceContextBytesMax);
    shared_ =
        std::min(kOutputBytesPerByte * message.payload.size(),
                 limits.grown_output_bytes_max != 0 ? limits.grown_output_bytes_max
                                                    : kSpareBytes - std::min(kSpareBytes, packet));
}

// The log has room for the framing of the first outputs. It has none for their trace contexts
// beside a shared part, so those shrink that part, or are paid for once it is in use.
bool OutputBudget::take_output(Part part, std::size_t bytes, std::size_t lists) {
    if (part != kMany && outputs_ < (part == kErrors ? 2 : 1) * outputs_max_) {
        const std::size_t paid = shared_is_used_ || bytes > left_[part] ? context_ : 0;
        if (bytes + paid > room(part)) {
            return false;
        }
        ++outputs_;
        take(part, bytes + paid);
        shared_ -= std::min(shared_, context_ - paid);
        return true;
    }
    const std::size_t framed =
        bytes + kFramingBytes + kListFramingBytes * lists + origin_ + context_;
    if (framed > (part == kMany ? room(kMany) : shared_)) {
        return false;
    }
    take(kMany, framed);
    return true;
}

bool OutputBudget::take_to_park(std::size_t bytes) {
    if (bytes <= room(kErrors)) {
        take(kErrors, bytes);
        return true;
    }
    const bool fits = bytes <= to_park_;
    to_park_ -= fits ? bytes : 0;
    return fits;
}

void OutputBudget::make_room_to_forward(std::size_t payload_bytes) {
    std::size_t wanted = payload_bytes > room(kOutputs) / 2 ? payload_bytes : 0;
    for (const Part part : {kErrors, kKept}) {
        const std::size_t moved = std::min(wanted, left_[part]);
        left_[part] -= moved;
        wanted -= moved;
        left_[kOutputs] += moved;
    }
}

}  // namespace causeway::rules
