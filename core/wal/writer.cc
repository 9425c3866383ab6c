#include "core/wal/writer.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

namespace causeway::wal {

std::vector<Batch> in_parts(Batch batch, std::uint64_t bytes_max) {
    std::vector<Batch> parts;
    std::vector<Entry> entries = std::exchange(batch.entries, {});
    std::uint64_t bytes = Log::staged_bytes_of(batch);
    parts.push_back(std::move(batch));
    for (Entry& entry : entries) {
        const std::uint64_t more = record_bytes(entry.payload.size());
        if (bytes != 0 && bytes + more > bytes_max) {
            Batch& next = parts.emplace_back();
            next.group = parts.front().group;
            bytes = 0;
        }
        bytes += more;
        parts.back().entries.push_back(std::move(entry));
    }
    return parts;
}

Writer::Writer(Disk& disk, std::unique_ptr<Log> log, const WriterOptions& options)
    : disk_(disk),
      log_(std::move(log)),
      options_(options),
      batch_bytes_(std::min(options.sync_max_bytes, log_->batch_bytes_max())),
      helper_([this] { run_helper(); }),
      thread_([this] { run(); }) {}

Writer::~Writer() { stop(); }

tl::expected<AppendSeq, AppendRefusal> Writer::append(Batch batch, Completion done, bool wakes) {
    const std::uint64_t bytes = Log::staged_bytes_of(batch);
    if (bytes > log_->batch_bytes_max()) {
        return tl::unexpected(AppendRefusal::kTooLarge);
    }
    std::unique_lock lock(mutex_);
    if (stopping_) {
        return tl::unexpected(AppendRefusal::kStopped);
    }
    if (pending_.bytes > 0 && pending_.bytes + bytes > options_.queue_bytes_max) {
        return tl::unexpected(AppendRefusal::kQueueFull);
    }
    last_seq_ = last_seq_.next();
    queue_.push_back(
        Pending{last_seq_, bytes, Clock::now(), Epoch(), std::move(batch), std::move(done)});
    queue_bytes_ += bytes;
    pending_.bytes += bytes;
    pending_.count += 1;
    const AppendSeq seq = last_seq_;
    lock.unlock();  // or the thread wakes up only to wait for it
    owes_wake_ = true;
    if (wakes) {
        wake();
    }
    return seq;
}

void Writer::wake() {
    if (owes_wake_ && owes_wake_.exchange(false)) {
        wake_.notify_one();
    }
}

void Writer::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
        wake_.notify_one();
    }
    if (thread_.joinable()) {
        thread_.join();
    }
    {
        const std::lock_guard lock(mutex_);
        job_.stopping = true;
        wake_helper_.notify_one();
    }
    if (helper_.joinable()) {
        helper_.join();
    }
}

WriterStatus Writer::status() const {
    WriterStatus status;
    status.log = log_->status();
    const std::lock_guard lock(mutex_);
    status.queued_bytes = pending_.bytes;
    status.queued_count = pending_.count;
    status.stalled = stalled_;
    status.syncs = syncs_.count;
    status.sync_latency = syncs_.latency;
    status.sync_us = static_cast<std::uint64_t>(syncs_.time / std::chrono::microseconds(1));
    if (pending_.count > 0) {
        const auto since = committing_since_ ? *committing_since_ : queue_.front().since;
        const auto waited =
            std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - since);
        status.oldest_pending_ms = static_cast<std::uint64_t>(waited.count());
    }
    return status;
}

void Writer::run() {
    ::pthread_setname_np(::pthread_self(), "wal-writer");
    while (take()) {
        commit_taken();
    }
}

// Waits for appends and moves them all to taken_. False: stopping, and none is left.
bool Writer::take() {
    std::unique_lock lock(mutex_);
    constexpr std::uint64_t kRetriesInQuietMax = 16;
    for (std::uint64_t pause = 1; queue_.empty(); pause = std::min(2 * pause, kRetriesInQuietMax)) {
        poll_jobs();
        if (stopping_) {
            return false;
        }
        pause = job_.task || Clock::now() < job_.retry_at ? 1 : pause;
        const auto quiet =
            wake_.wait_for(lock, std::chrono::milliseconds(pause * options_.retry_ms));
        if (quiet == std::cv_status::timeout && queue_.empty() && !stopping_) {
            lock.unlock();
            (void)log_->commit();  // what keeps old segments; if it fails, so does the next append
            lock.lock();
        }
    }
    poll_jobs();
    if (options_.sync_delay_us > 0) {
        wake_.wait_for(lock, std::chrono::microseconds(options_.sync_delay_us), [&] {
            return stopping_ || queue_.size() >= options_.sync_max_count ||
                   queue_bytes_ >= batch_bytes_;
        });
    }
    taken_.clear();
    taken_.swap(queue_);
    queue_bytes_ = 0;
    committing_since_ = taken_.front().since;
    return true;
}

void Writer::commit_taken() {
    for (std::size_t begin = 0; begin < taken_.size();) {
        std::size_t end = stage_from(begin);
        tl::expected<void, LogError> result = commit_with_room();
        if (end == begin) {
            end = taken_.size();  // Staging was refused: the log has failed.
        }
        complete(begin, end, result);
        begin = end;
    }
    taken_.clear();
}

// Stages what fits into one batch; returns the first that is not staged.
std::size_t Writer::stage_from(std::size_t begin) {
    std::size_t end = begin;
    while (end < taken_.size() && end - begin < options_.sync_max_count) {
        Pending& pending = taken_[end];
        if (end > begin && log_->staged_bytes() + pending.bytes > batch_bytes_) {
            break;
        }
        const auto epoch = log_->stage(pending.batch);
        if (!epoch) {
            break;
        }
        pending.epoch = *epoch;
        ++end;
    }
    return end;
}

tl::expected<void, LogError> Writer::commit_with_room() {
    while (true) {
        const Clock::time_point began = Clock::now();
        auto result = log_->commit();
        const Clock::duration took = Clock::now() - began;
        std::unique_lock lock(mutex_);
        syncs_.count += result ? 1 : 0;
        syncs_.time += took;
        if (result) {
            syncs_.latency.add(static_cast<std::uint64_t>(took / std::chrono::microseconds(1)));
        }
        stalled_ = !result && result.error().fault == LogFault::kNoSpace;
        if (!stalled_ || (stopping_ && !job_.task && Clock::now() < job_.retry_at)) {
            return result;
        }
        poll_jobs();
        if (log_->status().free_reserve_bytes >= log_->batch_bytes_max() * 2) {
            continue;
        }
        wake_.wait_for(lock, std::chrono::milliseconds(options_.retry_ms));
        poll_jobs();
    }
}

void Writer::complete(std::size_t begin, std::size_t end,
                      const tl::expected<void, LogError>& result) {
    std::uint64_t bytes = 0;
    for (std::size_t i = begin; i < end; ++i) {
        bytes += taken_[i].bytes;
    }
    {
        const std::lock_guard lock(mutex_);
        pending_.bytes -= bytes;
        pending_.count -= end - begin;
        committing_since_ = end < taken_.size() ? std::optional(taken_[end].since) : std::nullopt;
    }
    for (std::size_t i = begin; i < end; ++i) {
        Pending& pending = taken_[i];
        pending.done(AppendOutcome{pending.seq, pending.batch.group, pending.epoch, result});
    }
}

void Writer::poll_jobs() {
    if (job_.task && job_.outcome) {
        log_->finish_job(*job_.task, *job_.outcome);
        if (!*job_.outcome) {
            job_.retry_at = Clock::now() + std::chrono::milliseconds(options_.retry_ms);
        }
        job_.task.reset();
        job_.outcome.reset();
    }
    const Clock::time_point now = Clock::now();
    if (!job_.task && now >= job_.retry_at) {
        if (auto job = log_->next_job(now < job_.keep_spare_until)) {
            if (job->target != 0) {
                job_.keep_spare_until = now + std::chrono::milliseconds(options_.keep_spare_ms);
            }
            job_.task.emplace(disk_, *std::move(job));
            wake_helper_.notify_one();
        }
    }
}

void Writer::run_helper() {
    ::pthread_setname_np(::pthread_self(), "wal-segments");
    std::unique_lock lock(mutex_);
    while (true) {
        wake_helper_.wait(lock, [&] { return job_.stopping || (job_.task && !job_.outcome); });
        if (job_.stopping) {
            return;
        }
        lock.unlock();
        const auto step = job_.task->step();
        lock.lock();
        if (!step) {
            job_.outcome = tl::unexpected(step.error());
        } else if (*step) {
            job_.outcome = DiskResult<>();
        }
        if (job_.outcome) {
            wake_.notify_one();
        }
    }
}

}  // namespace causeway::wal
