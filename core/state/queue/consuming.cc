#include "core/state/queue/consuming.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "core/base/seeded_bug.h"
#include "core/queue/name.h"
#include "core/queue/parking.h"
#include "core/state/queue/steps.h"

namespace causeway::state {
namespace {

// One receive may visit blocks up to this total Block::cost().
constexpr std::int64_t kReceiveBudget = 4096;
// These limit one answer, and all answers of one entry, which must fit into one frame.
constexpr std::size_t kAnswerBytes = 1U << 20;
constexpr std::size_t kEntryAnswerBytes = 8U << 20;
// A message whose dead-letter queue is full stays in its own queue for this long.
constexpr SetMs kDeadLetterWaitMs = 30'000;
constexpr std::string_view kOutOfReceives = "receive count exceeded";

bool is_out_of_receives(const MessageRef& place) {
    const std::uint32_t max = place.part.settings().receive_count_max;
    return max != 0 && place.mark().receive_count >= max;
}

bool is_lease_active(const MessageRef& place, SetMs now) {
    return place.mark().standing == mq::Standing::kLeased && place.mark().until > now;
}

// Leases and storages draw their numbers from one counter. A lease below the storage was given by
// a deleted queue of this name, in which the message's number meant another message.
bool is_earlier_lease(const MessageRef& place, std::uint64_t lease) {
    return lease > place.part.storage && lease <= place.mark().lease && !place.mark().reserved;
}

}  // namespace

struct Consuming::ReceiveState {
    const mq::Receive& command;
    SetMs until = 0;
    std::uint32_t left = 0;
    std::int64_t budget = kReceiveBudget;
    absl::InlinedVector<DueList, 4> due_lists{};

    void add_due_lists(std::string_view consumer) {
        if (command.tags.empty()) {
            due_lists.push_back(ready_list(consumer, {}));
        }
        for (const std::string_view tag : command.tags) {
            due_lists.push_back(ready_list(consumer, tag));
        }
    }
    // Compares due lists and not names, so that a listed block always has a matching message.
    [[nodiscard]] bool matches(const MessageRef& place) const {
        if (place.mark().ahead) {
            return std::find(due_lists.begin(), due_lists.end(), DueList::kAhead) !=
                   due_lists.end();
        }
        const std::string_view consumer =
            place.mark().reserved ? place.mark().consumer : std::string_view();
        const auto asked = [&](std::string_view tag) {
            return std::find(due_lists.begin(), due_lists.end(), ready_list(consumer, tag)) !=
                   due_lists.end();
        };
        bool found = asked({});
        for (ByteReader in(place.stored().message.tags); !found && !in.at_end();) {
            found = asked(in.string());
        }
        return found;
    }
};

bool Consuming::wants_more(const ReceiveState& progress) const {
    return progress.left != 0 && leased_.size() < kAnswerBytes && entry_bytes_ < kEntryAnswerBytes;
}

void Consuming::receive(Part& part, const mq::Receive& command, mq::Answer& answer) {
    const std::uint32_t timeout_s =
        command.visibility_timeout_s.value_or(part.settings().visibility_timeout_s);
    ReceiveState progress{command, context_.now() + ms_of(timeout_s),
                          std::clamp(command.max, 1U, mq::kReceiveMax)};
    progress.add_due_lists({});
    if (!command.consumer.empty() && part.counts.rewound != 0) {
        progress.add_due_lists(command.consumer);
    }
    if (command.runs && command.tags.empty()) {
        progress.due_lists.push_back(DueList::kAhead);
    }
    leased_.clear();
    std::int64_t for_time = kReceiveBudget / 4;
    messages_.run_due_work(part, for_time);
    std::uint64_t last = 0;
    while (wants_more(progress) && progress.budget > 0 &&
           (last = next_block(part, progress)) != 0) {
        Block& block = blocks_.at(part, last);
        progress.budget -= block.cost();
        for (std::size_t i = 0; i < block.size() && wants_more(progress); ++i) {
            try_lease(MessageRef{part, block, i}, progress);
        }
        blocks_.write();
    }
    const bool stopped = !wants_more(progress) || progress.budget <= 0;
    answer.more = stopped && part.counts.ready() != 0;
    if (part.counts.leased + part.counts.delayed != 0) {
        const SetMs due = due_lists_.first(part.storage, DueList::kDue).at;
        answer.due_in_ms = std::max(due, context_.now() + 1) - context_.now();
    }
    answer.number = ms_of(timeout_s);
    answer.messages = leased_;
    entry_bytes_ += leased_.size();
}

// Older messages that are still items come first. What this entry has sent comes last, and is
// sealed only when it is needed, so that the entry's sends can share a block.
std::uint64_t Consuming::next_block(Part& part, ReceiveState& progress) {
    while (progress.budget > 0) {
        std::uint64_t last = 0;
        for (const DueList list : progress.due_lists) {
            last = earlier(last, due_lists_.first(part.storage, list).n);
        }
        if (part.has_legacy_items() && (last == 0 || last > part.converted_upto)) {
            progress.budget -= blocks_.convert_legacy_items(part);
            if (leased_.empty()) {
                messages_.run_due_work(part, progress.budget);
            }
        } else if (last == 0 && part.staged_count != 0) {
            messages_.seal_block(part);
            blocks_.write();
        } else {
            return last;
        }
    }
    return 0;
}

void Consuming::try_lease(const MessageRef& place, ReceiveState& progress) {
    if (place.mark().standing != mq::Standing::kReady || !progress.matches(place)) {
        return;
    }
    if (messages_.has_older_in_key(place)) {
        messages_.requeue(place, 0);
        return;
    }
    if (is_out_of_receives(place)) {
        make_dead_letter(place, kOutOfReceives);
        return;
    }
    lease_to_consumer(place, progress);
    std::uint64_t last = place.n();
    while (progress.command.runs && place.mark().keyed && wants_more(progress)) {
        const std::optional<MessageRef> next = messages_.next_of_key(place, last);
        if (!next || next->mark().until > context_.now() || is_out_of_receives(*next) ||
            !progress.matches(*next)) {
            break;
        }
        lease_to_consumer(*next, progress);
        last = next->n();
    }
}

void Consuming::lease_to_consumer(const MessageRef& place, ReceiveState& progress) {
    messages_.lease(place, progress.until, progress.command.consumer);
    mq::append(messages_.read(place), leased_);
    --progress.left;
}

void Consuming::make_dead_letter(const MessageRef& place, std::string_view reason) {
    const std::string& target = place.part.settings().dead_letter;
    mq::Message message = messages_.read(place).message;
    message.reason = reason;
    message.source = place.part.name;
    message.delay_s = 0;
    if (!target.empty() && !sending_.has_capacity(target, message)) {
        messages_.requeue(place, context_.now() + kDeadLetterWaitMs);
        return;
    }
    if (!message.from_event && context_.wants(EventKind::kQueueDeadLetter)) {
        Event event;
        event.kind = EventKind::kQueueDeadLetter;
        event.client_id = message.client_id;
        event.topic = message.topic;
        event.body = message.body;
        event.reason = reason;
        event.queue = place.part.name;
        event.dead_letter = target;
        event.key = message.key;
        events_.emit(event);
    }
    // To reject a parked message is to discard it.
    const bool parks =
        target.empty() && !place.part.parking && context_.parks() && !context_.below_level_22();
    const std::string to = parks ? parking_queue("queue", place.part.name) : target;
    steps::given_up(context_, message.body, steps::queue(place.part.name), to, reason);
    if (parks) {
        messages_.park(to, Stored{message});
    } else if (!target.empty()) {
        sending_.put(target, Stored{message}, 0, place.part.settings().holder);
    }
    messages_.end(place, QueueMessages::End::kDeadLetter);
}

mq::Fault Consuming::check_receipt(const Part& part, const std::optional<MessageRef>& place,
                                   const mq::Receipt& receipt) const {
    if (part.has_moved(receipt)) {
        return mq::Fault::kMoved;
    }
    if (!place || !place->mark().live() || receipt.lease == 0) {
        return mq::Fault::kBadReceipt;
    }
    if (receipt.may_be_earlier()) {
        return is_earlier_lease(*place, receipt.lease) ? mq::Fault::kNone : mq::Fault::kBadReceipt;
    }
    if (place->mark().lease != receipt.lease && !CAUSEWAY_BUG(kAnyLeaseAcknowledges)) {
        return mq::Fault::kBadReceipt;
    }
    const bool runs = is_lease_active(*place, context_.now());
    return runs || receipt.action == mq::Receipt::Action::kAcknowledgeLate ? mq::Fault::kNone
                                                                           : mq::Fault::kLeaseOver;
}

// Returns whether all receipts and sends would succeed. If not, `answer` has the reasons.
bool Consuming::check_all(Part& part, const mq::Settle& command, mq::Answer& answer) {
    const auto note = [&answer](mq::Fault fault, std::string_view queue) {
        answer.outcomes.push_back({fault});
        if (answer.fault == mq::Fault::kNone && fault != mq::Fault::kNone) {
            answer.fault = fault;
            answer.blamed = queue;
        }
    };
    std::set<std::uint64_t> seen;
    for (const mq::Receipt& receipt : command.receipts) {
        const bool valid = receipt.action <= mq::Receipt::Action::kAcknowledgeLate &&
                           seen.insert(receipt.n).second;
        if (!CAUSEWAY_BUG(kSendsWithoutReceipt)) {
            note(valid ? check_receipt(part, blocks_.find(part, receipt.n), receipt)
                       : mq::Fault::kInvalid,
                 {});
        }
        blocks_.write_if_large();
    }
    std::map<std::string_view, Sending::Amount> amounts;
    for (const mq::Addressed& send : command.sends) {
        note(is_queue_name(send.queue) ? sending_.check(send.queue, send.message,
                                                        amounts[send.queue], part.settings().holder)
                                       : mq::Fault::kInvalid,
             send.queue);
    }
    return answer.fault == mq::Fault::kNone;
}

void Consuming::settle(Part& part, const mq::Settle& command, mq::Answer& answer) {
    mq::Settle moved;
    std::copy_if(command.receipts.begin(), command.receipts.end(),
                 std::back_inserter(moved.receipts),
                 [&part](const mq::Receipt& receipt) { return part.has_moved(receipt); });
    if (!moved.receipts.empty() && command.sends.empty()) {
        leased_.clear();
        mq::encode(mq::Command{part.name, moved}, leased_);
        answer.messages = leased_;
    }
    if (!moved.receipts.empty() && moved.receipts.size() == command.receipts.size()) {
        answer.fault = mq::Fault::kMoved;
        return;
    }
    if (!command.sends.empty() && !check_all(part, command, answer)) {
        return;
    }
    answer.outcomes.clear();
    answer.outcomes.reserve(command.receipts.size() + command.sends.size());
    for (const mq::Receipt& receipt : command.receipts) {
        const std::optional<MessageRef> place = blocks_.find(part, receipt.n);
        const mq::Fault fault = check_receipt(part, place, receipt);
        if (fault == mq::Fault::kNone) {
            apply(*place, receipt);
        }
        answer.outcomes.push_back({fault});
        blocks_.write_if_large();
    }
    for (const mq::Addressed& send : command.sends) {
        answer.outcomes.push_back(
            sending_.put(send.queue, Stored{send.message}, 0, part.settings().holder));
    }
}

void Consuming::apply(const MessageRef& place, const mq::Receipt& receipt) {
    using Action = mq::Receipt::Action;
    const SetMs until = context_.now() + ms_of(receipt.seconds);
    switch (receipt.action) {
        case Action::kAcknowledge:
        case Action::kAcknowledgeLate:
        case Action::kDelete:
            messages_.end(place, QueueMessages::End::kAcknowledged);
            break;
        case Action::kExtend:
            blocks_.mutable_mark(place).until = until;
            break;
        case Action::kRelease:
        case Action::kRetry:
            release(place, receipt);
            break;
        case Action::kReject:
            messages_.note_attempt(place, mq::Attempt::End::kRejected, receipt.note);
            make_dead_letter(place, receipt.note.empty() ? "rejected" : receipt.note);
            break;
        case Action::kHide:
            if (!is_lease_active(place, context_.now())) {
                messages_.hide(place, until);
            } else if (receipt.seconds == 0) {
                release(place, receipt);
            } else {
                blocks_.mutable_mark(place).until = until;
            }
            break;
    }
}

void Consuming::release(const MessageRef& place, const mq::Receipt& receipt) {
    using End = mq::Attempt::End;
    const bool retry = receipt.action == mq::Receipt::Action::kRetry;
    const std::uint32_t delay_s =
        retry ? mq::retry_delay_s(place.part.settings(), place.mark().receive_count)
              : receipt.seconds;
    messages_.note_attempt(place, retry ? End::kRetried : End::kReleased, receipt.note);
    if (is_out_of_receives(place)) {
        make_dead_letter(place, kOutOfReceives);
    } else {
        messages_.requeue(place, context_.now() + ms_of(delay_s));
    }
}

}  // namespace causeway::state
