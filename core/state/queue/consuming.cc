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

// One receive may visit blocks up to this total MessageBlock::scan_cost().
constexpr std::int64_t kReceiveBudget = 4096;
// These limit one answer, and all answers of one entry, which must fit into one frame.
constexpr std::size_t kAnswerBytes = 1U << 20;
constexpr std::size_t kEntryAnswerBytes = 8U << 20;
// A message whose dead-letter queue is full stays in its own queue for this long.
constexpr SetMs kDeadLetterWaitMs = 30'000;
constexpr std::string_view kOutOfReceives = "receive count exceeded";

bool is_out_of_receives(const MessageRef& ref) {
    const std::uint32_t max = ref.part.settings().receive_count_max;
    return max != 0 && ref.delivery_state().receive_count >= max;
}

bool is_lease_active(const MessageRef& ref, SetMs now) {
    return ref.delivery_state().standing == mq::Standing::kLeased &&
           ref.delivery_state().lease_delay_or_keep_ends_at > now;
}

// Lease numbers and storage ids come from one counter. A lease number below the queue's storage id
// was given by a deleted queue of this name, in which the message's number meant another message.
bool is_earlier_lease(const MessageRef& ref, std::uint64_t lease) {
    return lease > ref.part.storage_id && lease <= ref.delivery_state().lease_number &&
           !ref.delivery_state().is_reserved_for_consumer;
}

}  // namespace

struct ConsumerLeases::ReceiveCommandProgress {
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
    [[nodiscard]] bool matches(const MessageRef& ref) const {
        if (ref.delivery_state().has_leased_key_successors) {
            return std::find(due_lists.begin(), due_lists.end(),
                             DueList::kReadyWithLeasedSuccessors) != due_lists.end();
        }
        const std::string_view consumer = ref.delivery_state().is_reserved_for_consumer
                                              ? ref.delivery_state().consumer
                                              : std::string_view();
        const auto asked = [&](std::string_view tag) {
            return std::find(due_lists.begin(), due_lists.end(), ready_list(consumer, tag)) !=
                   due_lists.end();
        };
        bool found = asked({});
        for (ByteReader in(ref.stored().message.tags); !found && !in.at_end();) {
            found = asked(in.string());
        }
        return found;
    }
};

bool ConsumerLeases::wants_more_messages(const ReceiveCommandProgress& progress) const {
    return progress.left != 0 && encoded_answer_messages_.size() < kAnswerBytes &&
           returned_message_bytes_in_entry_ < kEntryAnswerBytes;
}

void ConsumerLeases::receive_messages(QueuePart& part, const mq::Receive& command,
                                      mq::Answer& answer) {
    const std::uint32_t timeout_s =
        command.visibility_timeout_s.value_or(part.settings().visibility_timeout_s);
    ReceiveCommandProgress progress{command, context_.now() + ms_of(timeout_s),
                                    std::clamp(command.max, 1U, mq::kReceiveMax)};
    progress.add_due_lists({});
    if (!command.consumer.empty() && part.counts.rewound != 0) {
        progress.add_due_lists(command.consumer);
    }
    if (command.runs && command.tags.empty()) {
        progress.due_lists.push_back(DueList::kReadyWithLeasedSuccessors);
    }
    encoded_answer_messages_.clear();
    std::int64_t for_time = kReceiveBudget / 4;
    queue_messages_.run_due_work(part, for_time);
    std::uint64_t last = 0;
    while (wants_more_messages(progress) && progress.budget > 0 &&
           (last = next_ready_block(part, progress)) != 0) {
        MessageBlock& block = blocks_.block_ending_at(part, last);
        progress.budget -= block.scan_cost();
        for (std::size_t i = 0; i < block.message_count() && wants_more_messages(progress); ++i) {
            lease_if_receivable(MessageRef{part, block, i}, progress);
        }
        blocks_.write_changes();
    }
    const bool stopped = !wants_more_messages(progress) || progress.budget <= 0;
    answer.more = stopped && part.counts.ready() != 0;
    if (part.counts.leased + part.counts.delayed != 0) {
        const SetMs due = due_lists_.first_row(part.storage_id, DueList::kDue).at;
        answer.due_in_ms = std::max(due, context_.now() + 1) - context_.now();
    }
    answer.number = ms_of(timeout_s);
    answer.messages = encoded_answer_messages_;
    returned_message_bytes_in_entry_ += encoded_answer_messages_.size();
}

// Older messages in the format from below level 3 come first. The messages that this entry has sent
// come last, and are written only when needed, so that they can share a block.
std::uint64_t ConsumerLeases::next_ready_block(QueuePart& part, ReceiveCommandProgress& progress) {
    while (progress.budget > 0) {
        std::uint64_t last = 0;
        for (const DueList list : progress.due_lists) {
            last = earlier(last, due_lists_.first_row(part.storage_id, list).n);
        }
        if (part.has_legacy_items() && (last == 0 || last > part.last_converted_legacy_number)) {
            progress.budget -= blocks_.convert_legacy_items(part);
            if (encoded_answer_messages_.empty()) {
                queue_messages_.run_due_work(part, progress.budget);
            }
        } else if (last == 0 && part.staged_message_count != 0) {
            queue_messages_.write_staged_block(part);
            blocks_.write_changes();
        } else {
            return last;
        }
    }
    return 0;
}

void ConsumerLeases::lease_if_receivable(const MessageRef& ref, ReceiveCommandProgress& progress) {
    if (ref.delivery_state().standing != mq::Standing::kReady || !progress.matches(ref)) {
        return;
    }
    if (queue_messages_.has_older_in_key_backlog(ref)) {
        queue_messages_.requeue_message(ref, 0);
        return;
    }
    if (is_out_of_receives(ref)) {
        make_dead_letter(ref, kOutOfReceives);
        return;
    }
    lease_to_consumer(ref, progress);
    std::uint64_t last = ref.number();
    while (progress.command.runs && ref.delivery_state().is_ordered_by_key &&
           wants_more_messages(progress)) {
        const std::optional<MessageRef> next = queue_messages_.next_in_key_backlog(ref, last);
        if (!next || next->delivery_state().lease_delay_or_keep_ends_at > context_.now() ||
            is_out_of_receives(*next) || !progress.matches(*next)) {
            break;
        }
        lease_to_consumer(*next, progress);
        last = next->number();
    }
}

void ConsumerLeases::lease_to_consumer(const MessageRef& ref, ReceiveCommandProgress& progress) {
    queue_messages_.start_lease(ref, progress.until, progress.command.consumer);
    mq::append(queue_messages_.read_message(ref), encoded_answer_messages_);
    --progress.left;
}

void ConsumerLeases::make_dead_letter(const MessageRef& ref, std::string_view reason) {
    const std::string& target = ref.part.settings().dead_letter;
    mq::Message message = queue_messages_.read_message(ref).message;
    message.reason = reason;
    message.source = ref.part.name;
    message.delay_s = 0;
    if (!target.empty() && !enqueuer_.has_capacity(target, message)) {
        queue_messages_.requeue_message(ref, context_.now() + kDeadLetterWaitMs);
        return;
    }
    if (!message.from_event && context_.wants(EventKind::kQueueDeadLetter)) {
        Event event;
        event.kind = EventKind::kQueueDeadLetter;
        event.client_id = message.client_id;
        event.topic = message.topic;
        event.body = message.body;
        event.reason = reason;
        event.queue = ref.part.name;
        event.dead_letter = target;
        event.key = message.key;
        rule_event_channel_.emit(event);
    }
    // To reject a parked message is to discard it.
    const bool parks = target.empty() && !ref.part.is_parking_queue && context_.parks() &&
                       !context_.below_level_22();
    const std::string to = parks ? parking_queue("queue", ref.part.name) : target;
    steps::trace_given_up(context_, message.body, steps::queue_copy(ref.part.name), to, reason);
    if (parks) {
        queue_messages_.park_message(to, StoredMessage{message});
    } else if (!target.empty()) {
        enqueuer_.store_or_forward(target, StoredMessage{message}, 0, ref.part.settings().holder);
    }
    queue_messages_.remove_message(ref, QueueMessages::RemovalReason::kDeadLetter);
}

mq::Fault ConsumerLeases::check_receipt(const QueuePart& part, const std::optional<MessageRef>& ref,
                                        const mq::Receipt& receipt) const {
    if (part.was_moved_by_split(receipt)) {
        return mq::Fault::kMoved;
    }
    if (!ref || !ref->delivery_state().is_unacknowledged() || receipt.lease == 0) {
        return mq::Fault::kBadReceipt;
    }
    if (receipt.may_be_earlier()) {
        return is_earlier_lease(*ref, receipt.lease) ? mq::Fault::kNone : mq::Fault::kBadReceipt;
    }
    if (ref->delivery_state().lease_number != receipt.lease &&
        !CAUSEWAY_BUG(kAnyLeaseAcknowledges)) {
        return mq::Fault::kBadReceipt;
    }
    const bool runs = is_lease_active(*ref, context_.now());
    return runs || receipt.action == mq::Receipt::Action::kAcknowledgeLate ? mq::Fault::kNone
                                                                           : mq::Fault::kLeaseOver;
}

// Returns whether all receipts and sends would succeed. If not, `answer` has the reasons.
bool ConsumerLeases::check_receipts_and_sends(QueuePart& part, const mq::Settle& command,
                                              mq::Answer& answer) {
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
            note(valid ? check_receipt(part, blocks_.find_message(part, receipt.n), receipt)
                       : mq::Fault::kInvalid,
                 {});
        }
        blocks_.write_changes_if_large();
    }
    std::map<std::string_view, Enqueuer::SendVolume> amounts;
    for (const mq::Addressed& send : command.sends) {
        note(is_queue_name(send.queue)
                 ? enqueuer_.check_send_limits(send.queue, send.message, amounts[send.queue],
                                               part.settings().holder)
                 : mq::Fault::kInvalid,
             send.queue);
    }
    return answer.fault == mq::Fault::kNone;
}

void ConsumerLeases::settle_receipts(QueuePart& part, const mq::Settle& command,
                                     mq::Answer& answer) {
    mq::Settle moved;
    std::copy_if(command.receipts.begin(), command.receipts.end(),
                 std::back_inserter(moved.receipts),
                 [&part](const mq::Receipt& receipt) { return part.was_moved_by_split(receipt); });
    if (!moved.receipts.empty() && command.sends.empty()) {
        encoded_answer_messages_.clear();
        mq::encode(mq::Command{part.name, moved}, encoded_answer_messages_);
        answer.messages = encoded_answer_messages_;
    }
    if (!moved.receipts.empty() && moved.receipts.size() == command.receipts.size()) {
        answer.fault = mq::Fault::kMoved;
        return;
    }
    if (!command.sends.empty() && !check_receipts_and_sends(part, command, answer)) {
        return;
    }
    answer.outcomes.clear();
    answer.outcomes.reserve(command.receipts.size() + command.sends.size());
    for (const mq::Receipt& receipt : command.receipts) {
        const std::optional<MessageRef> ref = blocks_.find_message(part, receipt.n);
        const mq::Fault fault = check_receipt(part, ref, receipt);
        if (fault == mq::Fault::kNone) {
            apply_receipt(*ref, receipt);
        }
        answer.outcomes.push_back({fault});
        blocks_.write_changes_if_large();
    }
    for (const mq::Addressed& send : command.sends) {
        answer.outcomes.push_back(enqueuer_.store_or_forward(
            send.queue, StoredMessage{send.message}, 0, part.settings().holder));
    }
}

void ConsumerLeases::apply_receipt(const MessageRef& ref, const mq::Receipt& receipt) {
    using Action = mq::Receipt::Action;
    const SetMs until = context_.now() + ms_of(receipt.seconds);
    switch (receipt.action) {
        case Action::kAcknowledge:
        case Action::kAcknowledgeLate:
        case Action::kDelete:
            queue_messages_.remove_message(ref, QueueMessages::RemovalReason::kAcknowledged);
            break;
        case Action::kExtend:
            blocks_.mutable_delivery_state(ref).lease_delay_or_keep_ends_at = until;
            break;
        case Action::kRelease:
        case Action::kRetry:
            release_lease(ref, receipt);
            break;
        case Action::kReject:
            queue_messages_.record_delivery_attempt(ref, mq::Attempt::End::kRejected, receipt.note);
            make_dead_letter(ref, receipt.note.empty() ? "rejected" : receipt.note);
            break;
        case Action::kHide:
            if (!is_lease_active(ref, context_.now())) {
                queue_messages_.hide_message_until(ref, until);
            } else if (receipt.seconds == 0) {
                release_lease(ref, receipt);
            } else {
                blocks_.mutable_delivery_state(ref).lease_delay_or_keep_ends_at = until;
            }
            break;
    }
}

void ConsumerLeases::release_lease(const MessageRef& ref, const mq::Receipt& receipt) {
    using End = mq::Attempt::End;
    const bool retry = receipt.action == mq::Receipt::Action::kRetry;
    const std::uint32_t delay_s =
        retry ? mq::retry_delay_s(ref.part.settings(), ref.delivery_state().receive_count)
              : receipt.seconds;
    queue_messages_.record_delivery_attempt(ref, retry ? End::kRetried : End::kReleased,
                                            receipt.note);
    if (is_out_of_receives(ref)) {
        make_dead_letter(ref, kOutOfReceives);
    } else {
        queue_messages_.requeue_message(ref, context_.now() + ms_of(delay_s));
    }
}

}  // namespace causeway::state
