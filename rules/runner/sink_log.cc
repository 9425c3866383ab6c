#include "rules/runner/sink_log.h"

#include <utility>

#include "core/queue/parking.h"
#include "rules/sink/public_reason.h"

namespace causeway::rules {
namespace {

std::string text_of(std::string_view sink, const EndDelivery& end) {
    std::string text = public_reason(end.reason);
    if (!end.detail.empty()) {
        text.append("; ").append(end.detail);
    }
    if (!end.dead_letter.empty()) {
        return text + "; now in the queue " + end.dead_letter;
    }
    return end.parked ? text + "; now in the queue " + parking_queue("sink", sink)
                      : text + "; lost, because the sink has no \"dead_letter\" queue";
}

}  // namespace

SinkLog::SinkLog(io::Loop& loop, Write write, std::uint64_t every_ms)
    : loop_(loop), write_(std::move(write)), every_ms_(every_ms), timer_(loop, [this] { say(); }) {}

void SinkLog::gave_up(std::string_view sink, const EndDelivery& end) {
    const std::lock_guard lock(mutex_);
    const auto at = sinks_.find(sink);
    if (at != sinks_.end()) {
        ++at->second.unsaid;
        at->second.newest = text_of(sink, end);
        return;
    }
    sinks_.emplace(std::string(sink), One{loop_.now_ms(), 0, {}});
    write_("sink " + std::string(sink) + ": gave up a delivery: " + text_of(sink, end));
    loop_.post([this] {
        if (!timer_.active()) {
            timer_.start(every_ms_, every_ms_);
        }
    });
}

void SinkLog::fails(std::string_view sink, const DeliveryOutcome& outcome) {
    const std::lock_guard lock(mutex_);
    const MonoMs now = loop_.now_ms();
    const auto at = failing_.find(sink);
    if (at != failing_.end() && !at->second.stale &&
        (!at->second.over || now - at->second.said_at < every_ms_)) {
        return;
    }
    failing_.insert_or_assign(std::string(sink), Failure{now});
    write_("sink " + std::string(sink) +
           ": nothing gets through, deliveries wait: " + public_error(outcome) +
           (outcome.kind == OutcomeKind::kPermanent
                ? "; what is still refused when others go in is given up"
                : ""));
}

void SinkLog::works(std::string_view sink) {
    const std::lock_guard lock(mutex_);
    if (failing_.empty()) {
        return;
    }
    const auto at = failing_.find(sink);
    if (at == failing_.end()) {
        return;
    }
    if (!std::exchange(at->second.over, true)) {
        write_("sink " + std::string(sink) + ": works again");
    } else if (loop_.now_ms() - at->second.said_at >= every_ms_) {
        failing_.erase(at);
    }
}

void SinkLog::changed(std::string_view sink) {
    const std::lock_guard lock(mutex_);
    const auto at = failing_.find(sink);
    if (at != failing_.end()) {
        at->second.stale = true;
    }
}

void SinkLog::say() {
    const std::lock_guard lock(mutex_);
    const MonoMs now = loop_.now_ms();
    for (auto at = sinks_.begin(); at != sinks_.end();) {
        auto& [sink, one] = *at;
        if (now - one.said_at < every_ms_) {
            ++at;
        } else if (one.unsaid == 0) {
            at = sinks_.erase(at);
        } else {
            write_("sink " + sink + ": gave up " + std::to_string(one.unsaid) +
                   " more deliveries, the last: " + one.newest);
            one = One{now, 0, {}};
            ++at;
        }
    }
    if (sinks_.empty()) {
        timer_.stop();
    }
}

}  // namespace causeway::rules
