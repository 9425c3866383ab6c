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

// A rule behind a republish parks that republish, and not the message of the redrive.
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
           run.is_late_or_refused() && !run.let_through;
}

}  // namespace

SetMs Jobs::next_due(const Part& part) {
    const JobsRow& work = part.work;
    return work.jobs.empty() || !work.jobs.back().active()
               ? 0
               : std::max<SetMs>(work.next_at_us / 1000, 1);
}

mq::Fault Jobs::start(Part& part, const mq::JobOrder& order) {
    if (part.has_moved(order.filter.n)) {
        return mq::Fault::kMoved;
    }
    JobsRow& work = part.work;
    if (std::any_of(work.jobs.begin(), work.jobs.end(),
                    [&](const mq::Job& job) { return job.order.id == order.id; })) {
        return mq::Fault::kNone;
    }
    const bool rewind = order.kind == JobKind::kRewind;
    if (order.target == part.name || (!order.target.empty() && !is_queue_name(order.target))) {
        return mq::Fault::kInvalid;
    }
    if (next_due(part) != 0) {
        return mq::Fault::kBusy;
    }
    if (rewind && part.settings().rewind_s == 0 && part.counts.kept == 0) {
        return mq::Fault::kNoRewind;
    }
    if (work.jobs.size() == mq::kJobsMax) {
        work.jobs.erase(work.jobs.begin());
    }
    messages_.seal_blocks();
    mq::Job& job = work.jobs.emplace_back();
    job.order = order;
    if (order.ago_ms != 0) {
        job.order.since = context_.date() - std::min(context_.date(), order.ago_ms);
    }
    job.started_at = context_.now();
    job.total = rewind ? part.counts.kept : part.counts.messages;
    work.cursor = {sent_time_bounds(order.filter, context_.calendar()).first, 0};
    work.upto = part.tail;
    work.next_at_us = context_.now() * 1000;
    if (order.filter.n != 0) {
        const std::optional<MessageRef> only = blocks_.find(part, order.filter.n);
        work.cursor = {only ? only->block.sent_at : 0, order.filter.n - 1};
        work.upto = only ? order.filter.n : 0;
        job.total = only ? 1 : 0;
        blocks_.write();
    }
    put_row(context_.kv, key_of(Table::kJobs, part.name), work);
    return mq::Fault::kNone;
}

mq::Fault Jobs::cancel(Part& part, std::uint64_t id) {
    if (next_due(part) == 0 || (id != 0 && part.work.jobs.back().order.id != id)) {
        return mq::Fault::kNoJob;
    }
    part.work.jobs.back().state = mq::Job::State::kCancelled;
    part.work.jobs.back().ended_at = context_.date();
    put_row(context_.kv, key_of(Table::kJobs, part.name), part.work);
    return mq::Fault::kNone;
}

void Jobs::run_due_work(Part& part, std::int64_t& budget) {
    if (next_due(part) == 0 || next_due(part) > context_.now() || part.has_legacy_items()) {
        return;
    }
    JobsRow& work = part.work;
    mq::Job& job = work.jobs.back();
    job.state = mq::Job::State::kRunning;
    work.next_at_us = std::max(work.next_at_us,
                               (context_.now() - std::min(context_.now(), kJobCatchUpMs)) * 1000);
    const DueList list = job.order.kind == JobKind::kRewind ? DueList::kKept : DueList::kLive;
    const SetMs sent_before = sent_time_bounds(job.order.filter, context_.calendar()).second;
    for (bool goes_on = true; goes_on && budget > 0;) {
        const auto next =
            due_lists_.rows_after(part.storage, list, {work.cursor.at, work.cursor.n}, 1);
        if (next.empty() || work.cursor.n >= work.upto ||
            (sent_before != 0 && next.front().at >= sent_before)) {
            if (job.reruns.waiting != 0) {
                work.next_at_us = (context_.now() + kRerunsWaitMs) * 1000;
                break;
            }
            job.state = mq::Job::State::kDone;
            job.ended_at = context_.date();
            break;
        }
        Block& block = blocks_.at(part, next.front().n);
        budget -= block.cost();
        goes_on = process_block(part, block, job);
        blocks_.write();
    }
    put_row(context_.kv, key_of(Table::kJobs, part.name), work);
}

bool Jobs::process_block(Part& part, Block& block, mq::Job& job) {
    JobsRow& work = part.work;
    const mq::JobOrder& order = job.order;
    const bool rewind = order.kind == JobKind::kRewind;
    for (std::uint64_t n = std::max(block.first(), work.cursor.n + 1); n <= block.last; ++n) {
        // If the job pauses here, it need not scan the erased rows before this block again.
        work.cursor = {block.sent_at, n - 1};
        const MessageRef place{part, block, n - block.first()};
        const Mark& mark = place.mark();
        // A rewind skips the messages that were acknowledged after it began.
        const bool counts = n <= work.upto && (rewind ? mark.standing == mq::Standing::kKept &&
                                                            mark.at <= job.started_at
                                                      : mark.live());
        if (counts && matches_filter(order.filter, place, context_.calendar()) &&
            (!rewind || context_.calendar().date(mark.at) >= order.since)) {
            if (work.next_at_us / 1000 > context_.now()) {
                return false;
            }
            const Handled handled = handle(place, job);
            if (handled == Handled::kTargetFull) {
                job.state = mq::Job::State::kTargetFull;
                work.next_at_us = (context_.now() + kJobWaitMs) * 1000;
                return false;
            }
            ++(handled == Handled::kDone ? job.done : job.skipped);
            if (order.rate_per_s != 0 && handled == Handled::kDone) {
                work.next_at_us += 999'999 / order.rate_per_s + 1;
            }
        }
        job.seen += static_cast<std::uint64_t>(counts);
        work.cursor.n = n;
    }
    return true;
}

Jobs::Handled Jobs::handle(const MessageRef& place, mq::Job& job) {
    const mq::JobOrder& order = job.order;
    if (order.kind == JobKind::kRedrive) {
        return redrive(place, job);
    }
    const std::uint32_t retention_s = place.part.settings().retention_s;
    const SetMs sent_at = place.block.sent_at;
    if (order.kind == JobKind::kDrop) {
        messages_.end(place, QueueMessages::End::kPurged);
    } else if (retention_s == 0 ||
               context_.calendar().end_of(sent_at, sent_at + ms_of(retention_s)) > context_.now()) {
        messages_.rewind(place, order.consumer);
    } else {
        return Handled::kSkipped;
    }
    return Handled::kDone;
}

bool Jobs::submit_for_rerun(const mq::Message& message, const Part& part, mq::Job& job) {
    Queue& self = outboxes_.open(QueueKind::kSelf, "self");
    const auto of_redrive = [](const FullTarget& one) { return one.rule.empty(); };
    if (std::ranges::any_of(context_.shortages.own.targets, of_redrive) ||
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

void Jobs::end_rerun(Part* part, const Item& item, std::string_view outputs,
                     absl::FunctionRef<void()> apply) {
    const std::span<mq::Job> jobs = part == nullptr ? std::span<mq::Job>() : part->work.jobs;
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
        steps::dropped(context_, item.message.body, steps::queue(part->name),
                       "filtered out, and discarded by a redrive");
    } else {
        apply();
    }
    if (std::ranges::any_of(std::span(self_items).subspan(count_before), will_be_parked)) {
        tally = &mq::Reruns::parked_again;
    }
    ++(job->reruns.*tally);
    job->reruns.waiting -= job->reruns.waiting == 0 ? 0 : 1;
    put_row(context_.kv, key_of(Table::kJobs, part->name), part->work);
}

void Jobs::apply_split(Part& part) {
    for (mq::Job& job : part.work.jobs) {
        if (std::exchange(job.reruns.waiting, 0) != 0) {
            put_row(context_.kv, key_of(Table::kJobs, part.name), part.work);
        }
    }
}

Jobs::Handled Jobs::redrive(const MessageRef& place, mq::Job& job) {
    const mq::JobOrder& order = job.order;
    mq::Message message = messages_.read(place).message;
    const std::string_view target = order.target.empty() ? message.source : order.target;
    if (target.empty() || place.mark().standing == mq::Standing::kLeased) {
        return Handled::kSkipped;
    }
    message.reason = message.source = {};
    message.delay_s = 0;
    if (!message.original.empty() &&
        (target.starts_with(mq::kRuleSource) || target.starts_with(mq::kSinkSource))) {
        if (!CAUSEWAY_BUG(kRedriveForgetsOriginal) && !submit_for_rerun(message, place.part, job)) {
            return Handled::kTargetFull;
        }
    } else if (target.starts_with(mq::kSinkSource)) {
        const std::string_view sink = target.substr(mq::kSinkSource.size());
        Item item;
        item.message = {message.topic, message.client_id, message.body};
        item.key = message.key;
        item.from_event = message.from_event;
        if (!outboxes_.has_room(QueueKind::kOutbox, sink, 1, item.bytes())) {
            return Handled::kTargetFull;
        }
        outboxes_.put(QueueKind::kOutbox, sink, item, 0);
    } else if (sending_.has_capacity(target, message)) {
        sending_.put(target, Stored{message}, 0, place.part.settings().holder);
    } else if (!CAUSEWAY_BUG(kRedriveIntoFull)) {
        return Handled::kTargetFull;
    }
    messages_.end(place, QueueMessages::End::kRedriven);
    return Handled::kDone;
}

}  // namespace causeway::state
