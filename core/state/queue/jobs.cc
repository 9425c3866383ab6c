#include "core/state/queue/jobs.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/keyed/model.h"
#include "core/queue/name.h"
#include "core/state/queue/steps.h"

namespace causeway::state {
namespace {

using JobKind = mq::JobOrder::Kind;

// A job makes up for at most this much lost time, so it does not burst after a time without a
// leader.
constexpr SetMs kJobCatchUpMs = 250;
constexpr SetMs kJobWaitMs = 1'000;  // the pause while the target is full
constexpr SetMs kRerunsWaitMs = 20;
// Publishes queue behind the rules' backlog, so a redrive adds at most this much to it.
constexpr std::uint64_t kOriginalsMax = 8'192;
constexpr std::uint64_t kOriginalBytesMax = 16U << 20;

using Tally = std::uint64_t mq::Reruns::*;

// If a later rule fails on a republish of the redriven message, that republish is parked, and not
// the redriven message.
Tally tally_of(std::string_view outputs) {
    ByteReader in(outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        if (output.kind == RouteKind::kParked && output.delay_s == 0) {
            return output.retain ? &mq::Reruns::filtered : &mq::Reruns::parked_again;
        }
    }
    return &mq::Reruns::delivered;
}

bool will_be_parked(const SelfItem& item) {
    keyed::DeferredRun run;
    return keyed::is_deferred_run(item.event) && decode(item.event, run) &&
           run.is_late_or_refused() && !run.passed_once_per_or_window;
}

}  // namespace

SetMs QueueJobs::next_due_at(const QueuePart& part) {
    const QueueJobsRow& jobs_row = part.jobs_row;
    return jobs_row.jobs.empty() || !jobs_row.jobs.back().active()
               ? 0
               : std::max<SetMs>(jobs_row.rate_allows_next_message_at_us / 1000, 1);
}

mq::Fault QueueJobs::start_job(QueuePart& part, const mq::JobOrder& order) {
    if (part.was_moved_by_split(order.filter.n)) {
        return mq::Fault::kMoved;
    }
    QueueJobsRow& jobs_row = part.jobs_row;
    if (std::any_of(jobs_row.jobs.begin(), jobs_row.jobs.end(),
                    [&](const mq::Job& job) { return job.order.id == order.id; })) {
        return mq::Fault::kNone;
    }
    const bool rewind = order.kind == JobKind::kRewind;
    if (order.target == part.name || (!order.target.empty() && !is_queue_name(order.target))) {
        return mq::Fault::kInvalid;
    }
    if (next_due_at(part) != 0) {
        return mq::Fault::kBusy;
    }
    if (rewind && part.settings().rewind_s == 0 && part.counts.kept == 0) {
        return mq::Fault::kNoRewind;
    }
    if (jobs_row.jobs.size() == mq::kJobsMax) {
        jobs_row.jobs.erase(jobs_row.jobs.begin());
    }
    queue_messages_.write_staged_blocks();
    mq::Job& job = jobs_row.jobs.emplace_back();
    job.order = order;
    if (order.ago_ms != 0) {
        job.order.since = context_.date() - std::min(context_.date(), order.ago_ms);
    }
    job.started_at = context_.now();
    job.total = rewind ? part.counts.kept : part.counts.messages;
    jobs_row.scan_position = {sent_time_bounds(order.filter, context_.calendar()).first, 0};
    jobs_row.job_last_message_number = part.newest_message_number;
    jobs_row.rate_allows_next_message_at_us = context_.now() * 1000;
    if (order.filter.n != 0) {
        const std::optional<MessageRef> only = blocks_.find_message(part, order.filter.n);
        jobs_row.scan_position = {only ? only->block.sent_at : 0, order.filter.n - 1};
        jobs_row.job_last_message_number = only ? order.filter.n : 0;
        job.total = only ? 1 : 0;
        blocks_.write_changes();
    }
    put_row(context_.kv, key_of(Table::kJobs, part.name), jobs_row);
    return mq::Fault::kNone;
}

mq::Fault QueueJobs::cancel_job(QueuePart& part, std::uint64_t id) {
    if (next_due_at(part) == 0 || (id != 0 && part.jobs_row.jobs.back().order.id != id)) {
        return mq::Fault::kNoJob;
    }
    part.jobs_row.jobs.back().state = mq::Job::State::kCancelled;
    part.jobs_row.jobs.back().ended_at = context_.date();
    put_row(context_.kv, key_of(Table::kJobs, part.name), part.jobs_row);
    return mq::Fault::kNone;
}

void QueueJobs::advance_active_job(QueuePart& part, std::int64_t& budget) {
    if (next_due_at(part) == 0 || next_due_at(part) > context_.now() || part.has_legacy_items()) {
        return;
    }
    QueueJobsRow& jobs_row = part.jobs_row;
    mq::Job& job = jobs_row.jobs.back();
    job.state = mq::Job::State::kRunning;
    jobs_row.rate_allows_next_message_at_us =
        std::max(jobs_row.rate_allows_next_message_at_us,
                 (context_.now() - std::min(context_.now(), kJobCatchUpMs)) * 1000);
    const DueList list =
        job.order.kind == JobKind::kRewind ? DueList::kKeptForRewind : DueList::kUnacknowledged;
    const SetMs sent_before = sent_time_bounds(job.order.filter, context_.calendar()).second;
    for (bool goes_on = true; goes_on && budget > 0;) {
        const auto next = due_lists_.rows_after(
            part.storage_id, list, {jobs_row.scan_position.at, jobs_row.scan_position.n}, 1);
        if (next.empty() || jobs_row.scan_position.n >= jobs_row.job_last_message_number ||
            (sent_before != 0 && next.front().at >= sent_before)) {
            if (job.reruns.waiting != 0) {
                jobs_row.rate_allows_next_message_at_us = (context_.now() + kRerunsWaitMs) * 1000;
                break;
            }
            job.state = mq::Job::State::kDone;
            job.ended_at = context_.date();
            break;
        }
        MessageBlock& block = blocks_.block_ending_at(part, next.front().n);
        budget -= block.scan_cost();
        goes_on = process_block(part, block, job);
        blocks_.write_changes();
    }
    put_row(context_.kv, key_of(Table::kJobs, part.name), jobs_row);
}

bool QueueJobs::process_block(QueuePart& part, MessageBlock& block, mq::Job& job) {
    QueueJobsRow& jobs_row = part.jobs_row;
    const mq::JobOrder& order = job.order;
    const bool rewind = order.kind == JobKind::kRewind;
    for (std::uint64_t n = std::max(block.first_number(), jobs_row.scan_position.n + 1);
         n <= block.last_number; ++n) {
        // If the job pauses here, it need not scan the erased rows before this block again.
        jobs_row.scan_position = {block.sent_at, n - 1};
        const MessageRef ref{part, block, n - block.first_number()};
        const DeliveryState& delivery = ref.delivery_state();
        // A rewind skips the messages that were acknowledged after it began.
        const bool counts = n <= jobs_row.job_last_message_number &&
                            (rewind ? delivery.standing == mq::Standing::kKept &&
                                          delivery.leased_or_acknowledged_at <= job.started_at
                                    : delivery.is_unacknowledged());
        if (counts && matches_filter(order.filter, ref, context_.calendar()) &&
            (!rewind ||
             context_.calendar().date(delivery.leased_or_acknowledged_at) >= order.since)) {
            if (jobs_row.rate_allows_next_message_at_us / 1000 > context_.now()) {
                return false;
            }
            const MessageOutcome handled = process_message(ref, job);
            if (handled == MessageOutcome::kTargetFull) {
                job.state = mq::Job::State::kTargetFull;
                jobs_row.rate_allows_next_message_at_us = (context_.now() + kJobWaitMs) * 1000;
                return false;
            }
            ++(handled == MessageOutcome::kDone ? job.done : job.skipped);
            if (order.rate_per_s != 0 && handled == MessageOutcome::kDone) {
                jobs_row.rate_allows_next_message_at_us += 999'999 / order.rate_per_s + 1;
            }
        }
        job.seen += static_cast<std::uint64_t>(counts);
        jobs_row.scan_position.n = n;
    }
    return true;
}

QueueJobs::MessageOutcome QueueJobs::process_message(const MessageRef& ref, mq::Job& job) {
    const mq::JobOrder& order = job.order;
    if (order.kind == JobKind::kRedrive) {
        return redrive_message(ref, job);
    }
    const std::uint32_t retention_s = ref.part.settings().retention_s;
    const SetMs sent_at = ref.block.sent_at;
    if (order.kind == JobKind::kDrop) {
        queue_messages_.remove_message(ref, QueueMessages::RemovalReason::kPurged);
    } else if (retention_s == 0 ||
               context_.calendar().end_of(sent_at, sent_at + ms_of(retention_s)) > context_.now()) {
        queue_messages_.restore_message_for_rewind(ref, order.consumer);
    } else {
        return MessageOutcome::kSkipped;
    }
    return MessageOutcome::kDone;
}

bool QueueJobs::submit_for_rule_rerun(const mq::Message& message, const QueuePart& part,
                                      mq::Job& job) {
    Queue& self = outboxes_.open(QueueKind::kSelf, "self");
    const auto of_redrive = [](const FullRuleTarget& one) { return one.rule.empty(); };
    if (std::ranges::any_of(context_.shortages.own_shortage.full_rule_targets, of_redrive) ||
        self.messages >= kOriginalsMax || self.bytes >= kOriginalBytesMax ||
        context_.meta.limits.disk_low) {
        return false;
    }
    Item item;
    item.message = {message.topic, message.client_id, message.body};
    item.event = message.original;
    item.from_event = message.from_event;
    if (!context_.below_level_22()) {
        item.key = part.name;
        item.lease = job.order.id;
        ++job.reruns.waiting;
    }
    const std::uint64_t n = outboxes_.send(self, item, 0);
    context_.out->self_items.push_back({n, std::string(message.topic), std::string(message.body),
                                        std::string(message.client_id), 0, false,
                                        std::string(message.original), context_.now()});
    return true;
}

void QueueJobs::end_rerun(QueuePart* part, const Item& item, std::string_view outputs,
                          absl::FunctionRef<void()> apply) {
    const std::span<mq::Job> jobs = part == nullptr ? std::span<mq::Job>() : part->jobs_row.jobs;
    const auto job =
        std::ranges::find_if(jobs, [&](const mq::Job& one) { return one.order.id == item.lease; });
    if (job == jobs.end()) {
        apply();
        return;
    }
    Tally tally = tally_of(outputs);
    const std::vector<SelfItem>& self_items = context_.out->self_items;
    const std::size_t count_before = self_items.size();
    if (tally == &mq::Reruns::filtered && job->order.discards_filtered) {
        steps::trace_dropped(context_, item.message.body, steps::queue_copy(part->name),
                             "filtered out, and discarded by a redrive");
    } else {
        apply();
    }
    if (std::ranges::any_of(std::span(self_items).subspan(count_before), will_be_parked)) {
        tally = &mq::Reruns::parked_again;
    }
    ++(job->reruns.*tally);
    job->reruns.waiting -= job->reruns.waiting == 0 ? 0 : 1;
    put_row(context_.kv, key_of(Table::kJobs, part->name), part->jobs_row);
}

void QueueJobs::stop_waiting_for_reruns(QueuePart& part) {
    for (mq::Job& job : part.jobs_row.jobs) {
        if (std::exchange(job.reruns.waiting, 0) != 0) {
            put_row(context_.kv, key_of(Table::kJobs, part.name), part.jobs_row);
        }
    }
}

QueueJobs::MessageOutcome QueueJobs::redrive_message(const MessageRef& ref, mq::Job& job) {
    const mq::JobOrder& order = job.order;
    mq::Message message = queue_messages_.read_message(ref).message;
    const std::string_view target = order.target.empty() ? message.source : order.target;
    if (target.empty() || ref.delivery_state().standing == mq::Standing::kLeased) {
        return MessageOutcome::kSkipped;
    }
    message.reason = message.source = {};
    message.delay_s = 0;
    if (!message.original.empty() &&
        (target.starts_with(mq::kRuleSource) || target.starts_with(mq::kSinkSource))) {
        if (!CAUSEWAY_BUG(kRedriveForgetsOriginal) &&
            !submit_for_rule_rerun(message, ref.part, job)) {
            return MessageOutcome::kTargetFull;
        }
    } else if (target.starts_with(mq::kSinkSource)) {
        const std::string_view sink = target.substr(mq::kSinkSource.size());
        Item item;
        item.message = {message.topic, message.client_id, message.body};
        item.key = message.key;
        item.from_event = message.from_event;
        if (!outboxes_.has_room(QueueKind::kOutbox, sink, 1, item.bytes())) {
            return MessageOutcome::kTargetFull;
        }
        outboxes_.put(QueueKind::kOutbox, sink, item, 0);
    } else if (enqueuer_.has_capacity(target, message)) {
        enqueuer_.store_or_forward(target, StoredMessage{message}, 0, ref.part.settings().holder);
    } else if (!CAUSEWAY_BUG(kRedriveIntoFull)) {
        return MessageOutcome::kTargetFull;
    }
    queue_messages_.remove_message(ref, QueueMessages::RemovalReason::kRedriven);
    return MessageOutcome::kDone;
}

}  // namespace causeway::state
