#include "core/trace/marker.h"

#include <utility>

#include "core/base/hash.h"
#include "core/message/topic.h"

namespace causeway::trace {

// Other parts have the same seed, and ids are shown to strangers.
Marker::Marker(Recorder* recorder, std::uint64_t seed)
    : recorder_(recorder), random_(hash64("the marks of traced messages", seed)) {}

void Marker::refresh() {
    version_ = recorder_->selection_version();
    selection_ = recorder_->selection();
}

bool Marker::has_room(Rate& rate, MonoMs now) {
    if (rate.second != now / 1000) {
        rate = {now / 1000, 0};
    }
    if (selection_.marks_per_s_max == 0 || ++rate.marks <= selection_.marks_per_s_max) {
        return true;
    }
    recorder_->passed_over();
    return false;
}

Mark Marker::new_mark(const std::optional<Parent>& parent) {
    Mark made;
    made.message = random_.between(1, Random::max());
    if (parent) {
        made.trace = parent->span.trace;
        return made;
    }
    for (std::uint8_t& byte : made.trace) {
        byte = static_cast<std::uint8_t>(random_.next());
    }
    return made;
}

// By chance and not by count: every tenth message could always be that of the same device.
std::optional<Mark> Marker::mark(const Newcomer& message, MonoMs now, Notes& notes) {
    std::vector<std::uint64_t> met;
    for (const Selection::Wanted& one : selection().wanted) {
        if ((one.client_id.empty() || one.client_id == message.client_id) &&
            (one.one_in <= 1 || random_.chance(1, one.one_in)) &&
            (one.filter.empty() || topic_matches(one.filter, message.topic))) {
            met.push_back(one.id);
        }
    }
    const std::optional<Parent> parent =
        message.traceparent.empty() ? std::nullopt : parse_traceparent(message.traceparent);
    const bool sampled = (selection_.follow_traceparent && parent && parent->sampled) ||
                         (selection_.one_in != 0 && random_.chance(1, selection_.one_in));
    if ((met.empty() && !sampled) || !has_room(met.empty() ? sampled_ : wanted_, now)) {
        return std::nullopt;
    }
    const Mark made = new_mark(parent);
    if (Step* step = notes.add(made, StepKind::kReceived, {{}, message.client_id}, message.way)) {
        step->topic = cut_text(message.topic);
        step->parent = parent ? parent->span.message : 0;
        step->wanted = std::move(met);
        step->payload_bytes = static_cast<std::uint32_t>(message.payload_bytes);
        step->qos = message.qos;
    }
    return made;
}

}  // namespace causeway::trace
