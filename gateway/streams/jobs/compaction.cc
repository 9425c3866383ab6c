#include "gateway/streams/jobs/compaction.h"

#include <algorithm>

#include "gateway/streams/jobs/jobs.h"

namespace causeway::upkeep {
namespace {

constexpr std::uint32_t kPassFetchBytes = 256U << 10;
constexpr MonoMs kStuckRestMs = 3'600'000;

const cursor::Cursor* cursor_in(const std::vector<cursor::Job>& jobs, cursor::Kind kind,
                                std::uint32_t partition) {
    for (const cursor::Job& job : jobs) {
        const auto at =
            std::ranges::lower_bound(job.cursors, partition, {}, &cursor::Cursor::partition);
        if (job.id.kind == kind && at != job.cursors.end() && at->partition == partition) {
            return &*at;
        }
    }
    return nullptr;
}

std::uint64_t less_by(std::uint64_t number, std::uint64_t less) {
    return number - std::min(number, less);
}

// How often a partition with any new record is compacted. Nothing: only when that pays.
std::optional<MonoMs> period_of(const streaming::Settings& settings) {
    const auto lag_max = streaming::compaction_lag_max_ms(settings);
    return lag_max ? std::optional(less_by(*lag_max, settings.compaction_lag_ms) / 2)
                   : std::nullopt;
}

}  // namespace

void Compaction::work(const partitions::StreamPtr& stream) {
    stream_ = stream;
    await_growth(*stream, options().compaction_rest_ms);
    call(calls(), set(), cursor::AskTime{}, [this](cursor::Answer time) {
        return time.fault == Fault::kNone ? look(time.number) : retry();
    });
}

// The cursors are read last, so publishing that begins later begins behind these ends.
void Compaction::look(SetMs now) {
    calls().read(set(), streaming::ListPartitions{stream_->id}, [this, now](streaming::View view) {
        read_jobs(calls(), set(), {stream_->id, true},
                  [this, now, seen = std::move(view)](Fault fault, const auto& jobs) {
                      const bool known = fault == Fault::kNone && seen.fault == Fault::kNone;
                      return known ? choose(now, seen.partitions, jobs) : retry();
                  });
    });
}

void Compaction::choose(SetMs now, const Statuses& partitions,
                        const std::vector<cursor::Job>& jobs) {
    const streaming::Settings& settings = stream_->settings;
    const SetMs appended_by =
        less_by(now, std::max(settings.compaction_lag_ms, options().compaction_rest_ms));
    for (std::size_t i = 0; i < partitions.size(); ++i) {
        const streaming::PartitionStatus& status = partitions[first_++ % partitions.size()];
        if (status.id.index >= stream_->slots.size()) {
            continue;  // The stream has just grown, and a new task follows.
        }
        Pass::Plan plan{status, status.end, appended_by, 0, options().keys_max};
        if (const auto* unpublished = cursor_in(jobs, cursor::Kind::kPublishing, status.id.index)) {
            plan.end = std::min(plan.end, unpublished->next);
        }
        const auto* mark = cursor_in(jobs, cursor::Kind::kCompaction, status.id.index);
        marks_ = true;
        if (mark != nullptr && mark->next != 0) {
            const MonoMs left = less_by(settings.tombstone_retention_ms, less_by(now, mark->since));
            marks_ = left == 0;
            plan.tombstones = marks_ ? mark->next : 0;
            wake_in(std::max(left, options().compaction_rest_ms));
        }
        if (period_of(settings) && std::max(status.start, status.clean) < status.end) {
            const MonoMs left = less_by(due_at_[status.id.index], calls().sets.now());
            plan.is_due = left == 0;
            wake_in(std::max(left, options().compaction_rest_ms));
        }
        if (plan.tombstones == 0 && !plan.is_due && !Pass::pays(status.dirty_bytes, status)) {
            continue;
        }
        if (const MonoMs left = less_by(not_before_[status.id.index], calls().sets.now());
            left != 0) {
            wake_in(left);
            continue;
        }
        pass_ = std::make_unique<Pass>(plan);
        go_on();
        return;
    }
    rest();
}

void Compaction::go_on() {
    const streaming::PartitionId partition = pass_->plan().status.id;
    if (stopped() || pass_->phase() == Pass::Phase::kTooEarly) {
        const MonoMs young = stream_->settings.compaction_lag_ms / 4;
        end_pass(std::max(options().compaction_rest_ms,
                          std::min(young, period_of(stream_->settings).value_or(young))));
    } else if (pass_->phase() != Pass::Phase::kDone) {
        const streaming::Fetch fetch{{{partition, pass_->next()}}, kPassFetchBytes, false, true};
        client().fetches.fetch({fetch, {stream_->slots[partition.index]}},
                               [this](const auto& all) { take(all.front()); });
    } else if (marks_) {
        call(calls(), set(), cursor::Mark{partition, pass_->mark()}, [this](cursor::Answer answer) {
            return answer.fault == Fault::kNone ? conclude() : end_pass(kRetryMs);
        });
    } else {
        conclude();
    }
}

void Compaction::take(const streaming::Fetched& fetched) {
    if (stopped() || (fetched.batches.empty() && pass_->next() >= fetched.start)) {
        end_pass(kRetryMs);
        return;
    }
    const streaming::Compact command = pass_->take(fetched);
    if (command.swaps.empty()) {
        go_on();
        return;
    }
    calls().call(set(), command, [this, count = command.swaps.size()](const auto& answer) {
        return answer.fault == Fault::kNone && answer.number == count ? go_on()
                                                                      : end_pass(kRetryMs);
    });
}

void Compaction::conclude() {
    calls().call(set(), pass_->conclusion(), [this](const auto&) {
        if (!pass_->ran_out_of_keys()) {
            due_at_[pass_->plan().status.id.index] =
                calls().sets.now() + period_of(stream_->settings).value_or(0);
        }
        end_pass(pass_->stuck() ? kStuckRestMs : options().compaction_rest_ms);
    });
}

void Compaction::end_pass(MonoMs rest_ms) {
    not_before_[pass_->plan().status.id.index] = calls().sets.now() + rest_ms;
    pass_.reset();
    wake_in(0);
    rest();
}

}  // namespace causeway::upkeep
