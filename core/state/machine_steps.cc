// Applies a step, which runs the timers that are due and a bounded slice of the long work.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/machine_parts.h"

namespace causeway::state {
namespace {

// So many units of a step are kept for retained messages and queues when some have expired.
constexpr std::uint32_t kExpireBudget = 64;

}  // namespace

std::uint32_t Machine::Parts::run_work_slice(WorkItem item, std::uint32_t budget) {
    bool more = false;
    std::uint32_t done = 0;
    switch (item.kind) {
        case WorkItem::Kind::kDetach:
            done = sessions.lifecycle.detach_slice(item, budget, more);
            break;
        case WorkItem::Kind::kLeave:
            done = sessions.lifecycle.leave_slice(item, budget, more);
            break;
        case WorkItem::Kind::kPump:
            done = sessions.inboxes.push_waiting_slice(item, budget, more);
            break;
        case WorkItem::Kind::kReplay:
        case WorkItem::Kind::kPeerReplay:
            work_list.pop(item);
            return retained_replays.continue_replay(std::move(item), budget);
        case WorkItem::Kind::kPurge:
            done = sessions.shared_subscriptions.purge_slice(item, budget, more);
            break;
        case WorkItem::Kind::kRetell:
            done = sessions.shared_subscriber_counts.resend_slice(item, budget, more);
            break;
        case WorkItem::Kind::kTrim:
            done = peer_item_receiver.trim_slice(item, budget, more);
            break;
        case WorkItem::Kind::kFit:
            done = sessions.subscriptions.refresh_interests_slice(item, budget, more);
            break;
        case WorkItem::Kind::kSettleAudience:
            done = sessions.subscriptions.audiences().settle_slice(item, budget, more);
            break;
        case WorkItem::Kind::kTrimAudience:
            done = sessions.inbox_store.audience_logs().trim_slice(item, budget, more);
            break;
        case WorkItem::Kind::kHandOut:
            done = sessions.shared_subscriptions.backlogs().hand_out_slice(item, budget, more);
            break;
        case WorkItem::Kind::kRegroup:
            done = sessions.shared_subscriptions.redistribute_slice(item, budget, more);
            break;
    }
    work_list.pop(item);
    if (more && item.kind == WorkItem::Kind::kRegroup && item.set.value() != 0) {
        work_list.park(std::move(item));
    } else if (more) {
        work_list.add(std::move(item));
    }
    return std::max<std::uint32_t>(done, 1);
}

void Machine::Parts::fire_timer(const Timer& timer, std::uint32_t budget) {
    if (timer.kind == Timer::Kind::kRetained) {
        retained.expire(budget);
    } else if (Queue* queue = queues.find(timer.id)) {
        queues.expire(*queue, budget);
    }
}

void Machine::Parts::step(bool quiet) {
    std::uint32_t left = kStepBudget;
    std::uint32_t kept = 0;
    std::vector<Timer> expiring;  // a million may expire together: other timers and work go first
    context.replay_left = kReplayStepBytes;
    end_session_grace_if_due();
    while (left != 0 && !context.timers.empty() && context.timers.begin()->at <= context.now()) {
        const Timer timer = *context.timers.begin();
        context.timers.erase(context.timers.begin());
        std::uint32_t done = 1;
        if (timer.kind == Timer::Kind::kSession) {
            sessions.lifecycle.on_timer(timer.id);
        } else if (timer.kind == Timer::Kind::kSubscribe) {
            done = sessions.deferred_replies.on_wait_timeout(timer.id);
        } else if (timer.kind == Timer::Kind::kFormerOwner) {
            sessions.lifecycle.on_last_word(timer.id);
        } else {
            if (expiring.empty()) {
                done = kept = std::min(left, kExpireBudget);
            }
            expiring.push_back(timer);
        }
        left -= done;
    }
    while (!quiet && left > kStepBudget / 2 && context.replay_left != 0 &&
           work_list.waits_for_leave()) {
        left -= std::min(left, run_work_slice(work_list.sending().front(), left - kStepBudget / 2));
    }
    const auto more = [&] {
        return quiet ? work_list.has_quiet() : !work_list.empty() && context.replay_left != 0;
    };
    while (left != 0 && more()) {
        left -= std::min(left,
                         run_work_slice(quiet ? work_list.front_quiet() : work_list.front(), left));
    }
    for (const Timer& timer : expiring) {
        const std::size_t share = (left + kept) / expiring.size();
        fire_timer(timer, static_cast<std::uint32_t>(std::max<std::size_t>(share, 1)));
    }
    queue_service.run_due_work();
    keyed_state.step();
    shadows.run_due_work(quiet);
    stream_service.run_due_work();
    splitting.step();
    split_observer.step();
    spreading.step();
}

}  // namespace causeway::state
