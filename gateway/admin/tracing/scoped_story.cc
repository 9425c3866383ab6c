#include "gateway/admin/tracing/scoped_story.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "core/message/topic.h"

namespace causeway::tracing {
namespace {

// The detail is like "MQTT, as charger/c7", unless the client id is the device's key.
std::string_view publishing_device(const trace::Step& received) {
    constexpr std::string_view kAs = ", as ";
    const std::string_view detail = received.detail;
    const std::size_t at = detail.find(kAs);
    return at == std::string_view::npos ? std::string_view(received.subject)
                                        : detail.substr(at + kAs.size());
}

bool is_shown(const trace::Step& step, const trace::Step& received, const access::Principal& who) {
    using enum trace::StepKind;
    switch (step.branch) {
        case trace::Branch::kNone:
            break;
        case trace::Branch::kSubscriber:
            return step.subject == received.subject;
        case trace::Branch::kQueue:
            return access::names(who.queues, step.subject);
        case trace::Branch::kStream:
            return access::names(who.streams.read, step.subject);
        case trace::Branch::kSink:
            return false;
    }
    if (step.kind == kRetained || step.kind == kRepublished) {
        return step.subject == received.topic ||
               std::ranges::any_of(who.subscribe, [&step](const std::string& filter) {
                   return topic_matches(filter, step.subject);
               });
    }
    return step.kind == kReceived || step.kind == kPermission || step.kind == kAnswered;
}

// Any other detail may name a consumer, an endpoint or another queue, or count subscribers.
bool has_harmless_detail(const trace::Step& step) {
    using enum trace::StepKind;
    const trace::StepKind kind = step.kind;
    return kind == kReceived || kind == kPermission || kind == kAnswered || kind == kDelivered ||
           kind == kAcknowledged || kind == kQueued || kind == kAppended || kind == kExpired ||
           kind == kDropped || (kind == kDeadLettered && step.branch == trace::Branch::kQueue);
}

// The outcome of the step would tell whether anybody has subscribed, and a refusal what is full.
void reword_applied(trace::Step& applied, bool has_copies) {
    if (applied.outcome == trace::Outcome::kFailed) {
        applied.detail = "whoever runs the hub can see why";
    } else {
        applied.outcome = has_copies ? trace::Outcome::kOk : trace::Outcome::kSkipped;
        applied.detail = has_copies ? "" : "no queue or stream of yours has got it";
    }
}

}  // namespace

std::optional<Story> scoped_story(const Story& whole, const access::Principal& who,
                                  std::span<const Trace> own) {
    const Event* received = whole.first(trace::StepKind::kReceived);
    std::vector<std::uint64_t> selected_by;
    for (const Trace& one : own) {
        if (received != nullptr && one.device == publishing_device(received->step) &&
            std::ranges::count(received->step.wanted, one.wanted.id) != 0) {
            selected_by.push_back(one.wanted.id);
        }
    }
    if (received == nullptr || selected_by.empty()) {
        return std::nullopt;
    }
    Story story{{}, whole.began_us, whole.began_us, whole.gaps, {}};
    const Event* applied = whole.first(trace::StepKind::kApplied);
    // For each event of the whole story, its own place or that of its nearest cause that is shown.
    std::vector<std::optional<std::size_t>> places;
    for (const Event& event : whole.events) {
        const auto cause =
            event.cause && *event.cause < places.size() ? places[*event.cause] : std::nullopt;
        if (&event != applied && !is_shown(event.step, received->step, who)) {
            places.push_back(cause);
            continue;
        }
        places.emplace_back(story.events.size());
        Event& shown = story.events.emplace_back(event);
        shown.cause = cause;
        shown.step.set = shown.step.index = 0;
        shown.step.wanted = selected_by;
        shown.step.detail = has_harmless_detail(event.step) ? event.step.detail : "";
        story.ended_us = std::max(story.ended_us, event.at_us);
    }
    for (Event& event : story.events) {
        if (event.step.kind == trace::StepKind::kApplied) {
            reword_applied(event.step, story.events.back().step.branch != trace::Branch::kNone);
        }
    }
    for (Gap& gap : story.gaps) {
        gap.text = gap.why == "cut" ? "it has more steps than a node records" : gap.text;
    }
    return story;
}

}  // namespace causeway::tracing
