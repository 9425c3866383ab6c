#include "gateway/admin/tracing/ring.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "core/message/topic.h"
#include "rules/sink/public_reason.h"

namespace causeway::tracing {
namespace {

constexpr std::size_t kIndexBytes = 224;  // of a message in the three maps
// Of a message with too many steps, the first ones stay, and so many of the last.
constexpr std::ptrdiff_t kLastStepsKept = 64;

std::size_t text_bytes(const trace::Step& step) {
    return step.subject.size() + step.detail.size() + step.topic.size() +
           step.wanted.size() * sizeof(std::uint64_t);
}

// The step of a delivery that was given up has "WHERE IT WENT: REASON", with the sink's whole
// reason.
void hide_what_receivers_said(trace::Step& step) {
    if (step.kind != trace::StepKind::kDeadLettered && step.kind != trace::StepKind::kDropped) {
        return;
    }
    if (const std::size_t colon = step.detail.find(": "); colon != std::string::npos) {
        step.detail =
            step.detail.substr(0, colon + 2) + rules::public_reason(step.detail.substr(colon + 2));
    }
}

// The ids of `filter` are sorted.
bool is_meant(const Filter& filter, Ask ask, const trace::Step& first) {
    const std::string_view trace_id(reinterpret_cast<const char*>(first.mark.trace.data()),
                                    first.mark.trace.size());
    if (filter.names_ids() &&
        !std::binary_search(filter.messages.begin(), filter.messages.end(), first.mark.message) &&
        !std::binary_search(filter.trace_ids.begin(), filter.trace_ids.end(), trace_id)) {
        return false;
    }
    if (first.kind != trace::StepKind::kReceived) {
        return ask == Ask::kChanged || (filter.names_ids() && !filter.needs_beginning());
    }
    return (filter.trace == 0 ||
            std::count(first.wanted.begin(), first.wanted.end(), filter.trace) != 0) &&
           (filter.among_traces.empty() ||
            std::ranges::find_first_of(first.wanted, filter.among_traces) != first.wanted.end()) &&
           (filter.client.empty() || filter.client == first.subject) &&
           (filter.topic.empty() || topic_matches(filter.topic, first.topic));
}

std::int64_t on_wall(std::int64_t steady_us, const Instant& now) {
    return steady_us == 0 ? 0 : steady_us - now.steady_us + now.wall_us;
}

void put_on_wall(Record& record, const Instant& now) {
    record.forgotten_us = on_wall(record.forgotten_us, now);
    for (Noted& noted : record.steps) {
        noted.at_us = on_wall(noted.at_us, now);
    }
}

}  // namespace

Instant system_instant() {
    const auto micros = [](auto point) {
        return std::chrono::duration_cast<std::chrono::microseconds>(point.time_since_epoch())
            .count();
    };
    return {micros(std::chrono::steady_clock::now()), micros(std::chrono::system_clock::now())};
}

Ring::Ring(const Options& options, std::uint64_t random, std::function<Instant()> clock)
    : clock_(std::move(clock)),
      id_(random),
      bytes_max_(options.ring_bytes),
      exports_(!options.otlp_url.empty()),
      started_us_(clock_().steady_us) {}

void Ring::record(trace::Step step) {
    hide_what_receivers_said(step);
    const std::lock_guard lock(mutex_);
    const std::uint64_t number = ++counts_.steps;
    counts_.messages += step.kind == trace::StepKind::kReceived ? 1 : 0;
    Kept& kept = kept_[step.mark.message];
    std::vector<Noted>& steps = kept.record.steps;
    if (steps.empty()) {
        kept.record.forgotten_us = step.kind == trace::StepKind::kReceived ? 0 : forgotten_us_;
        by_first_.emplace_hint(by_first_.end(), number, &kept);
        counts_.bytes += kIndexBytes;
    } else {
        by_last_.erase(steps.back().number);
    }
    by_last_.emplace_hint(by_last_.end(), number, &kept);
    if (steps.size() == kStepsOfMessageMax) {
        count_gone(kept, *(steps.end() - kLastStepsKept));
        steps.erase(steps.end() - kLastStepsKept);
        ++kept.record.cut;
        ++counts_.cut;
    }
    const std::size_t room = steps.capacity();
    steps.push_back({std::move(step), number, clock_().steady_us});
    counts_.bytes += (steps.capacity() - room) * sizeof(Noted) + text_bytes(steps.back().step);
    while (counts_.bytes > bytes_max_) {
        forget_oldest();
    }
}

void Ring::count_gone(const Kept& kept, const Noted& noted) {
    counts_.bytes -= text_bytes(noted.step);
    if (exports_ && noted.number > kept.exported && is_exported(noted.step)) {
        ++counts_.unexported;
    }
}

void Ring::forget_oldest() {
    const Kept& kept = *by_last_.begin()->second;
    const std::vector<Noted>& steps = kept.record.steps;
    for (const Noted& noted : steps) {
        count_gone(kept, noted);
    }
    counts_.bytes -= kIndexBytes + steps.capacity() * sizeof(Noted);
    counts_.overwritten += steps.size();
    forgotten_us_ = steps.back().at_us;
    by_last_.erase(by_last_.begin());
    by_first_.erase(steps.front().number);
    kept_.erase(kept_.find(steps.front().step.mark.message));
}

trace::Selection Ring::selection() const {
    const std::lock_guard lock(mutex_);
    return selection_;
}

void Ring::select(trace::Selection selection) {
    const std::lock_guard lock(mutex_);
    selection_ = std::move(selection);
    selection_changed();
    marking_us_ = marking_us_.value_or(clock_().steady_us);
}

Testimony Ring::answer(const Question& question) const {
    const Instant now = clock_();
    Testimony out{id_, counts().steps, now.wall_us, on_wall(started_us_, now)};
    if (question.ask == Ask::kSteps) {
        copy_steps(question, out);
    } else {
        find(question, out);
    }
    for (Hit& hit : out.hits) {
        hit.at_us = on_wall(hit.at_us, now);
    }
    for (Record& record : out.records) {
        put_on_wall(record, now);
    }
    const std::lock_guard lock(mutex_);
    out.marking_us = on_wall(marking_us_.value_or(now.steady_us), now);
    out.forgotten_us = on_wall(forgotten_us_, now);
    return out;
}

// Readers hold the lock for one message at a time, because the loops wait for it.
void Ring::find(const Question& question, Testimony& out) const {
    Filter filter = question.filter;
    std::sort(filter.messages.begin(), filter.messages.end());
    std::sort(filter.trace_ids.begin(), filter.trace_ids.end());
    const bool newest = question.ask == Ask::kNewest;
    std::uint64_t number = newest ? out.number + 1 : 0;
    for (const Place& place : question.cursor) {
        number = place.ring == id_ ? place.number : number;
    }
    while (out.hits.size() <= question.limit) {
        const std::lock_guard lock(mutex_);
        const auto at = newest ? by_first_.lower_bound(number) : by_last_.upper_bound(number);
        if (newest ? at == by_first_.begin() : at == by_last_.end() || at->first > out.number) {
            return;
        }
        const std::vector<Noted>& steps = (newest ? std::prev(at) : at)->second->record.steps;
        const Noted& noted = newest ? steps.front() : steps.back();
        number = noted.number;
        if (is_meant(filter, question.ask, steps.front().step)) {
            out.hits.push_back({noted.step.mark.message, number, noted.at_us});
        }
    }
    out.hits.pop_back();
    out.more = true;
}

void Ring::copy_steps(const Question& question, Testimony& out) const {
    std::size_t steps = 0;
    for (const std::uint64_t message : question.filter.messages) {
        const std::lock_guard lock(mutex_);
        const auto found = kept_.find(message);
        out.records.push_back(found == kept_.end() ? Record{{}, 0, forgotten_us_}
                                                   : found->second.record);
        steps += out.records.back().steps.size();
        if (steps >= kStepsOfAnswerMax) {
            return;
        }
    }
}

std::vector<Owed> Ring::take_owed(std::int64_t rest_us, std::size_t steps_max) {
    const Instant now = clock_();
    std::vector<Owed> owed;
    for (std::size_t steps = 0; steps < steps_max; steps += owed.back().record.steps.size()) {
        const std::lock_guard lock(mutex_);
        const auto at = by_last_.upper_bound(exported_);
        if (at == by_last_.end() ||
            at->second->record.steps.back().at_us + rest_us > now.steady_us) {
            break;
        }
        exported_ = at->first;
        owed.push_back({at->second->record, std::exchange(at->second->exported, exported_)});
        put_on_wall(owed.back().record, now);
    }
    return owed;
}

RingCounts Ring::counts() const {
    const std::lock_guard lock(mutex_);
    RingCounts counts = counts_;
    counts.passed_over = passed_over_.load(std::memory_order_relaxed);
    return counts;
}

}  // namespace causeway::tracing
