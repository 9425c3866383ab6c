#include "core/state/queue/messages.h"

#include <algorithm>
#include <array>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/state/queue/steps.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

using mq::Standing;

std::uint64_t* count_of(mq::Counts& counts, Standing standing) {
    switch (standing) {
        case Standing::kLeased:
            return &counts.leased;
        case Standing::kDelayed:
            return &counts.delayed;
        case Standing::kBehind:
            return &counts.behind;
        case Standing::kKept:
            return &counts.kept;
        default:
            return nullptr;
    }
}

std::string with_number(std::string key, std::uint64_t number) {
    ByteWriter(key).key_u64(number);
    return key;
}

std::uint64_t hashed_uid(GroupId set, std::uint64_t id, std::uint64_t number) {
    const std::array<std::uint64_t, 3> all{set.value(), id, number};
    return hash64({reinterpret_cast<const char*>(all.data()), sizeof(all)}) | 1;
}

std::string attempts_key(const MessageRef& ref) {
    return key_of(Table::kAttempts, ref.part.storage_id, ref.number());
}

}  // namespace

std::uint64_t QueueMessages::stage_message(QueuePart& part, StoredMessage stored) {
    if (part.staged_message_count == 0) {
        ByteWriter(part.staged_block_row).varint(context_.now());
        parts_with_staged_messages_.push_back(&part);
        queue_parts_.mark_changed(part);
    }
    if (!stored.message.delay_s && part.settings().delay_s != 0) {
        stored.message.delay_s = part.settings().delay_s;
    }
    RowCodec<StoredMessage>::write(stored, part.staged_block_row);
    ++part.newest_message_number;
    steps::trace_queued(context_, part, stored.message);
    ++part.counts.messages;
    ++part.counts.sent;
    ++context_.counters().queue.made;
    part.counts.bytes += stored.bytes();
    part.staged_bytes += stored.bytes();
    if (++part.staged_message_count == kBlockMessagesMax ||
        part.staged_bytes >= kBlockFullAtBytes) {
        write_staged_block(part);
    }
    return part.newest_message_number;
}

void QueueMessages::park_message(std::string_view queue, StoredMessage stored) {
    QueuePart& part = queue_parts_.find_or_create_part(queue);
    part.is_parking_queue = true;
    stored.message.delay_s = 0;
    newly_parked_bytes_ += stored.bytes() + kParkedMessageOverheadBytes;
    stage_message(part, stored);
}

void QueueMessages::write_staged_block(QueuePart& part) {
    if (part.staged_message_count == 0) {
        return;
    }
    part.staged_message_count = 0;
    part.staged_bytes = 0;
    MessageBlock& block = blocks_.add_block(part, part.newest_message_number,
                                            std::exchange(part.staged_block_row, {}));
    for (std::size_t i = 0; i < block.message_count(); ++i) {
        if (const std::uint32_t delay_s = block.messages[i].message.delay_s.value_or(0)) {
            block.delivery_states[i].lease_delay_or_keep_ends_at = block.sent_at + ms_of(delay_s);
        }
        enqueue_in_key_order(MessageRef{part, block, i});
    }
}

void QueueMessages::write_staged_blocks() {
    for (QueuePart* part : parts_with_staged_messages_) {
        write_staged_block(*part);
    }
    parts_with_staged_messages_.clear();
    blocks_.write_changes();
}

std::uint64_t QueueMessages::uid_of(const QueuePart& part, std::uint64_t number) const {
    return hashed_uid(part.has_been_split ? part.uid_origin_set : context_.layout.self(), part.id,
                      number);
}

std::uint64_t QueueMessages::new_uid() {
    return hashed_uid(context_.layout.self(), 0, context_.meta.next_id++);
}

mq::Held QueueMessages::read_message(const MessageRef& ref) {
    const DeliveryState& delivery = ref.delivery_state();
    const Calendar& calendar = context_.calendar();
    mq::Held held{ref.number(),
                  delivery.lease_number,
                  delivery.standing,
                  calendar.date(ref.block.sent_at),
                  calendar.date(delivery.first_received_at),
                  calendar.date(delivery.lease_delay_or_keep_ends_at),
                  delivery.receive_count,
                  ref.stored().message};
    mq::Message& message = held.message;
    message.delay_s.reset();
    message.uid = message.uid != 0 ? message.uid : uid_of(ref.part, held.n);
    message.first_sent_at = earlier(message.first_sent_at, held.sent_at);
    if (const std::uint64_t id = ref.stored().shared_body_id) {
        CW_CHECK(context_.kv.get(key_of(Table::kSharedBody, id), shared_body_buffer_));
        message.body = shared_body_buffer_;
    }
    if (delivery.has_attempt_history) {
        CW_CHECK(context_.kv.get(attempts_key(ref), attempts_buffer_));
        message.attempts = attempts_buffer_;
    }
    return held;
}

void QueueMessages::set_standing(const MessageRef& ref, Standing standing) {
    DeliveryState& delivery = blocks_.mutable_delivery_state(ref);
    if (std::uint64_t* count = count_of(ref.part.counts, delivery.standing)) {
        --*count;
    }
    if (std::uint64_t* count = count_of(ref.part.counts, standing)) {
        ++*count;
    }
    if (standing >= Standing::kKept) {
        delivery = DeliveryState{};
    }
    delivery.standing = standing;
}

// Waiting consumers are woken for a delayed message too, and so learn when to ask again.
void QueueMessages::make_ready_or_delayed(const MessageRef& ref) {
    set_standing(ref, ref.delivery_state().lease_delay_or_keep_ends_at > context_.now()
                          ? Standing::kDelayed
                          : Standing::kReady);
    std::vector<std::string>& ready = context_.out->ready_queues;
    if (ready.empty() || ready.back() != ref.part.name) {
        ready.push_back(ref.part.name);
    }
}

void QueueMessages::enqueue_in_key_order(const MessageRef& ref) {
    if (!ref.part.settings().ordered || ref.stored().message.key.empty()) {
        make_ready_or_delayed(ref);
        return;
    }
    blocks_.mutable_delivery_state(ref).is_ordered_by_key = true;
    OrderingKeyBacklog backlog = backlog_of(ref);
    if (backlog.row.unblocked_message_count == 0) {
        ++backlog.row.unblocked_message_count;
        make_ready_or_delayed(ref);
    } else {
        add_to_backlog(ref, backlog);
    }
    unblock_next_in_backlog(ref.part, backlog);
}

void QueueMessages::start_lease(const MessageRef& ref, SetMs until, std::string_view consumer) {
    if (ref.delivery_state().standing == Standing::kBehind) {
        OrderingKeyBacklog backlog = backlog_of(ref);
        leave_backlog(ref, backlog);
        backlog.row.first_blocked_number = ref.number() + 1;
        ++backlog.row.unblocked_message_count;
        if (!context_.below_level_12()) {
            std::vector<std::uint64_t>& all = backlog.row.leased_successor_numbers;
            all.insert(std::lower_bound(all.begin(), all.end(), ref.number()), ref.number());
        }
        unblock_next_in_backlog(ref.part, backlog);
    }
    set_standing(ref, Standing::kLeased);
    DeliveryState& delivery = blocks_.mutable_delivery_state(ref);
    delivery.lease_number = context_.meta.next_id++;
    delivery.leased_or_acknowledged_at = context_.now();
    delivery.lease_delay_or_keep_ends_at = until;
    delivery.first_received_at =
        earlier(delivery.first_received_at, delivery.leased_or_acknowledged_at);
    delivery.consumer = consumer;
    ++delivery.receive_count;
    steps::trace_leased(context_, ref);
}

void QueueMessages::record_delivery_attempt(const MessageRef& ref, mq::Attempt::End end,
                                            std::string_view note) {
    DeliveryState& delivery = blocks_.mutable_delivery_state(ref);
    std::string before(ref.stored().message.attempts);
    CW_CHECK(!delivery.has_attempt_history || context_.kv.get(attempts_key(ref), before));
    std::vector<mq::Attempt> all = mq::attempts_of(before);
    const Calendar& calendar = context_.calendar();
    all.push_back({calendar.date(delivery.leased_or_acknowledged_at),
                   calendar.date(std::min(delivery.lease_delay_or_keep_ends_at, context_.now())),
                   end, delivery.consumer, note});
    std::string row;
    for (std::size_t i = all.size() - std::min(all.size(), mq::kAttemptsMax); i < all.size(); ++i) {
        mq::append(all[i], row);
    }
    context_.kv.put(attempts_key(ref), row);
    delivery.has_attempt_history = true;
    steps::trace_released(context_, ref, end, note);
}

void QueueMessages::requeue_message(const MessageRef& ref, SetMs at) {
    blocks_.mutable_delivery_state(ref).lease_delay_or_keep_ends_at = at;
    if (!ref.delivery_state().is_ordered_by_key) {
        make_ready_or_delayed(ref);
        return;
    }
    OrderingKeyBacklog backlog = backlog_of(ref);
    leave_backlog(ref, backlog);
    if (CAUSEWAY_BUG(kKeyFreedByRetry) && at > context_.now()) {
        unblock_next_in_backlog(ref.part, backlog);
    }
    add_to_backlog(ref, backlog);
    unblock_next_in_backlog(ref.part, backlog);
}

void QueueMessages::hide_message_until(const MessageRef& ref, SetMs at) {
    if (ref.delivery_state().standing == Standing::kLeased) {
        record_delivery_attempt(ref, mq::Attempt::End::kTimedOut, {});
    }
    if (ref.delivery_state().is_ordered_by_key || at <= context_.now()) {
        requeue_message(ref, at);
        return;
    }
    set_standing(ref, Standing::kLeased);
    DeliveryState& delivery = blocks_.mutable_delivery_state(ref);
    delivery.lease_number = context_.meta.next_id++;
    delivery.leased_or_acknowledged_at = context_.now();
    delivery.lease_delay_or_keep_ends_at = at;
}

void QueueMessages::remove_message(const MessageRef& ref, RemovalReason why) {
    steps::trace_removed(context_, ref, why);
    if (ref.delivery_state().is_ordered_by_key) {
        OrderingKeyBacklog backlog = backlog_of(ref);
        leave_backlog(ref, backlog);
        unblock_next_in_backlog(ref.part, backlog);
    }
    if (ref.delivery_state().has_attempt_history) {
        context_.kv.erase(attempts_key(ref));
    }
    mq::Counts& counts = ref.part.counts;
    Counters& all = context_.counters();
    --counts.messages;
    counts.bytes -= ref.stored().bytes();
    switch (why) {
        case RemovalReason::kAcknowledged:
        case RemovalReason::kRedriven:
            ++(why == RemovalReason::kRedriven ? counts.redriven : counts.acknowledged);
            ++all.queue.acknowledged;
            break;
        case RemovalReason::kExpired:
            ++counts.expired;
            ++all.queue.expired;
            context_.note_expiry(ExpiryCause::kRetention, ref.part.name);
            break;
        case RemovalReason::kDeadLetter:
            ++counts.dead_lettered;
            ++all.queue.dead_lettered;
            break;
        case RemovalReason::kPurged:
            ++counts.purged;
            ++all.queue.evicted;
            break;
    }
    const std::uint32_t rewind_s =
        why == RemovalReason::kAcknowledged ? ref.part.settings().rewind_s : 0;
    set_standing(ref, rewind_s != 0 ? Standing::kKept : Standing::kGone);
    if (rewind_s != 0) {
        DeliveryState& delivery = blocks_.mutable_delivery_state(ref);
        delivery.leased_or_acknowledged_at = context_.now();
        // The time is rounded up to a second, so that the messages of a block expire together.
        delivery.lease_delay_or_keep_ends_at =
            (delivery.leased_or_acknowledged_at + 999) / 1000 * 1000 + ms_of(rewind_s);
        counts.kept_bytes += ref.stored().bytes();
    }
}

void QueueMessages::restore_message_for_rewind(const MessageRef& ref, std::string_view consumer) {
    mq::Counts& counts = ref.part.counts;
    counts.kept_bytes -= ref.stored().bytes();
    counts.bytes += ref.stored().bytes();
    ++counts.messages;
    ++counts.rewound;
    steps::trace_step(context_, ref.stored().message.body, steps::Kind::kQueued,
                      steps::queue_copy(ref.part.name), "again, by a rewind");
    ++context_.counters().queue.made;
    set_standing(ref, Standing::kGone);
    if (!consumer.empty() && !CAUSEWAY_BUG(kRewindForEverybody)) {
        DeliveryState& delivery = blocks_.mutable_delivery_state(ref);
        delivery.is_reserved_for_consumer = true;
        delivery.consumer = consumer;
    }
    enqueue_in_key_order(ref);
}

SetMs QueueMessages::next_expiry_at(const QueuePart& part) {
    if (part.settings().retention_s == 0) {
        return 0;
    }
    const DueLists::Row oldest = due_lists_.first_row(part.storage_id, DueList::kUnacknowledged);
    const SetMs due = oldest.at + ms_of(part.settings().retention_s);
    return oldest.n == 0 ? 0 : context_.calendar().end_of(oldest.at, due);
}

SetMs QueueMessages::next_due_at(const QueuePart& part) {
    return earlier(due_lists_.first_row(part.storage_id, DueList::kDue).at, next_expiry_at(part));
}

void QueueMessages::run_due_work(QueuePart& part, std::int64_t& budget) {
    for (SetMs due = next_due_at(part); budget > 0 && due != 0 && due <= context_.now();
         due = next_due_at(part)) {
        const DueList list = due == next_expiry_at(part) ? DueList::kUnacknowledged : DueList::kDue;
        MessageBlock& block =
            blocks_.block_ending_at(part, due_lists_.first_row(part.storage_id, list).n);
        budget -= block.scan_cost();
        for (std::size_t i = 0; i < block.message_count(); ++i) {
            if (list == DueList::kDue) {
                end_lease_delay_or_keep_if_due(MessageRef{part, block, i});
            } else if (block.delivery_states[i].is_unacknowledged()) {
                expire_message(MessageRef{part, block, i});
            }
        }
        blocks_.write_changes();
    }
}

// An endpoint's queue parks what expires, because no user has chosen its default retention.
void QueueMessages::expire_message(const MessageRef& ref) {
    const QueuePart& part = ref.part;
    if (context_.below_level_21() || !context_.parks() || !part.settings().called ||
        part.settings().retention_s != kEndpointRetentionS ||
        !part.name.starts_with(kEndpointPrefix)) {
        return remove_message(ref, RemovalReason::kExpired);
    }
    mq::Message message = read_message(ref).message;
    message.reason = "the endpoint has not taken it for a day";
    message.source = part.name;
    const std::string queue = parking_queue("queue", part.name);
    steps::trace_given_up(context_, message.body, steps::queue_copy(part.name), queue,
                          message.reason);
    park_message(queue, StoredMessage{message});
    remove_message(ref, RemovalReason::kDeadLetter);
}

void QueueMessages::end_lease_delay_or_keep_if_due(const MessageRef& ref) {
    const DeliveryState& delivery = ref.delivery_state();
    if (delivery.lease_delay_or_keep_ends_at > context_.now()) {
        return;
    }
    if (delivery.standing == Standing::kLeased) {
        record_delivery_attempt(ref, mq::Attempt::End::kTimedOut, {});
        requeue_message(ref, delivery.lease_delay_or_keep_ends_at);
    } else if (delivery.standing == Standing::kDelayed) {
        make_ready_or_delayed(ref);
    } else if (delivery.standing == Standing::kKept) {
        const SetMs due =
            std::min(delivery.lease_delay_or_keep_ends_at,
                     delivery.leased_or_acknowledged_at + ms_of(ref.part.settings().rewind_s));
        if (const SetMs end = context_.calendar().end_of(delivery.leased_or_acknowledged_at, due);
            end > context_.now()) {
            blocks_.mutable_delivery_state(ref).lease_delay_or_keep_ends_at = end;
            return;
        }
        ref.part.counts.kept_bytes -= ref.stored().bytes();
        set_standing(ref, Standing::kGone);
    }
}

// Two keys with one hash would share a backlog, which keeps the order of both.
QueueMessages::OrderingKeyBacklog QueueMessages::backlog_of(const MessageRef& ref) {
    OrderingKeyBacklog backlog{
        key_of(Table::kKey, ref.part.storage_id, hash64(ref.stored().message.key)), {}};
    get_row(context_.kv, backlog.row_key, backlog.row);
    return backlog;
}

MessageRef QueueMessages::first_in_backlog(QueuePart& part, const OrderingKeyBacklog& backlog) {
    std::uint64_t number = 0;
    context_.kv.scan(with_number(backlog.row_key, backlog.row.first_blocked_number),
                     after_prefix(backlog.row_key), [&](std::string_view key, std::string_view) {
                         number = ByteReader(key.substr(backlog.row_key.size())).key_u64();
                         return false;
                     });
    const std::optional<MessageRef> first = blocks_.find_message(part, number);
    CW_CHECK(first.has_value());
    return *first;
}

void QueueMessages::add_to_backlog(const MessageRef& ref, OrderingKeyBacklog& backlog) {
    context_.kv.put(with_number(backlog.row_key, ref.number()), {});
    backlog.row.first_blocked_number =
        backlog.row.blocked_message_count++ == 0
            ? ref.number()
            : std::min(backlog.row.first_blocked_number, ref.number());
    set_standing(ref, Standing::kBehind);
}

void QueueMessages::leave_backlog(const MessageRef& ref, OrderingKeyBacklog& backlog) {
    if (ref.delivery_state().standing == Standing::kBehind) {
        context_.kv.erase(with_number(backlog.row_key, ref.number()));
        --backlog.row.blocked_message_count;
        return;
    }
    --backlog.row.unblocked_message_count;
    std::erase(backlog.row.leased_successor_numbers, ref.number());
    if (ref.delivery_state().has_leased_key_successors) {
        blocks_.mutable_delivery_state(ref).has_leased_key_successors = false;
        backlog.row.requeued_predecessor_number = 0;
    }
}

void QueueMessages::unblock_next_in_backlog(QueuePart& part, OrderingKeyBacklog& backlog) {
    OrderingKeyRow& row = backlog.row;
    if (row.requeued_predecessor_number != 0 && row.leased_successor_numbers.empty()) {
        const std::optional<MessageRef> alone =
            blocks_.find_message(part, std::exchange(row.requeued_predecessor_number, 0));
        CW_CHECK(alone.has_value());
        blocks_.mutable_delivery_state(*alone).has_leased_key_successors = false;
        if (alone->delivery_state().standing == Standing::kReady) {
            make_ready_or_delayed(*alone);  // wakes consumers that take one message per key
        }
    }
    if (row.blocked_message_count != 0 &&
        row.unblocked_message_count == row.leased_successor_numbers.size() &&
        (row.unblocked_message_count == 0 ||
         row.first_blocked_number < row.leased_successor_numbers.front())) {
        const MessageRef first = first_in_backlog(part, backlog);
        // A rewound message has no leased successors, so it waits until no other message of its key
        // is unblocked.
        const bool ahead = row.unblocked_message_count != 0 &&
                           first.number() < row.leased_successor_numbers.front() &&
                           first.delivery_state().lease_number != 0 &&
                           !first.delivery_state().is_reserved_for_consumer;
        if (row.unblocked_message_count == 0 || ahead) {
            leave_backlog(first, backlog);
            row.first_blocked_number = first.number() + 1;
            row.requeued_predecessor_number = ahead ? first.number() : 0;
            ++row.unblocked_message_count;
            blocks_.mutable_delivery_state(first).has_leased_key_successors = ahead;
            make_ready_or_delayed(first);
        }
    }
    if (row.unblocked_message_count == 0) {
        context_.kv.erase(backlog.row_key);
    } else {
        put_row(context_.kv, backlog.row_key, row);
    }
}

std::optional<MessageRef> QueueMessages::next_in_key_backlog(const MessageRef& ref,
                                                             std::uint64_t last) {
    const OrderingKeyBacklog backlog = backlog_of(ref);
    if (backlog.row.blocked_message_count == 0) {
        return std::nullopt;
    }
    const MessageRef next = first_in_backlog(ref.part, backlog);
    const std::vector<std::uint64_t>& leased = backlog.row.leased_successor_numbers;
    const auto later = std::upper_bound(leased.begin(), leased.end(), last);
    return later != leased.end() && *later < next.number() ? std::nullopt : std::optional(next);
}

bool QueueMessages::has_older_in_key_backlog(const MessageRef& ref) {
    if (!ref.delivery_state().is_ordered_by_key || ref.part.counts.rewound == 0) {
        return false;
    }
    const OrderingKeyBacklog backlog = backlog_of(ref);
    return backlog.row.blocked_message_count != 0 &&
           backlog.row.first_blocked_number < ref.number();
}

}  // namespace causeway::state
