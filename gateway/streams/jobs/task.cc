#include "gateway/streams/jobs/task.h"

#include <algorithm>

#include "gateway/streams/jobs/jobs.h"

namespace causeway::upkeep {

void Task::wake_in(MonoMs delay_ms) {
    constexpr MonoMs kDayMs = 86'400'000;  // A setting can be so large that a sum would wrap.
    const MonoMs at = calls().sets.now() + std::min(delay_ms, kDayMs);
    due_ = std::min(due_.value_or(at), at);
    set_alarm();
}

void Task::stop() {
    stopped_ = true;
    calls().sets.cancel(alarm_);
    client().news.cancel(wait_);
    std::erase(parts_.turns.waiting, shared_from_this());
}

void Task::set_alarm() {
    calls().sets.cancel(alarm_);
    if (due_ && !busy_ && !stopped_) {
        alarm_ = calls().sets.after(*due_ - std::min(*due_, calls().sets.now()), [this] {
            busy_ = true;
            parts_.turns.waiting.push_back(shared_from_this());
            give_turns();
        });
    }
}

void Task::give_turns() const {
    Turns& turns = parts_.turns;
    while (turns.working.size() < turns.count && !turns.waiting.empty()) {
        turns.working.push_back(std::move(turns.waiting.front()));
        turns.waiting.pop_front();
        turns.working.back()->begin();
    }
}

void Task::begin() {
    due_.reset();
    client().catalog.find(job_.stream, [this](Fault fault, const partitions::StreamPtr& stream) {
        const bool backfill = job_.id.kind == cursor::Kind::kBackfill;
        const bool same = stream && stream->id == job_.id.stream;
        if (same && !stopped_ && (backfill || stream->revision == job_.version)) {
            work(stream);
            return;
        }
        if (fault == Fault::kNone) {
            client().catalog.forget(job_.stream);
        }
        retry();
    });
}

void Task::rest() {
    calls().sets.after(0, [this] {
        const std::shared_ptr<Task> self = shared_from_this();
        std::erase(parts_.turns.working, self);
        busy_ = false;
        set_alarm();
        give_turns();
    });
}

void Task::retry() {
    wake_in(kRetryMs);
    rest();
}

// News of a set that this node leads crosses no link, and so is not lost.
void Task::await_growth(const streaming::Definition& stream, MonoMs delay_ms) {
    if (wait_ != 0 || stopped_) {
        return;
    }
    std::vector<std::string> names;
    for (std::uint32_t index = 0; index < stream.slots.size(); ++index) {
        if (calls().set_of(stream, index) == set()) {
            names.push_back(streaming::news_of({stream.id, index}));
        }
    }
    wait_ = client().news.await(std::move(names), [this, delay_ms] {
        wait_ = 0;
        wake_in(delay_ms);
    });
}

}  // namespace causeway::upkeep
