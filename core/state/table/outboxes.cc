#include "core/state/table/outboxes.h"

#include <algorithm>
#include <utility>

#include "core/message/delivery_id.h"
#include "core/queue/parking.h"
#include "core/state/table/rows.h"
#include "core/state/table/steps.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// Every read of the store pays for each dropped range until the next flush, so few are dropped.
constexpr std::uint64_t kBacklogItems = 16'384;
constexpr std::uint64_t kRangeDeleteItemsMin = 64;
// Each new delivery parks at most this many old ones. Later steps park the rest.
constexpr std::uint32_t kParkedPerAppendMax = 2;
// The limit of an outbox can fall, so one with old deliveries is looked at this often.
constexpr SetMs kOldDeliveriesCheckMs = 10'000;

}  // namespace

ResultCode Outboxes::apply_delivery_outcome(const OutboxDone& command) {
    Queue* outbox = queues_.find(QueueKind::kOutbox, command.sink);
    if (outbox == nullptr) {
        return ResultCode::kNotFound;
    }
    if (command.fate == OutboxDone::Fate::kOvertaken) {
        notify_sets_awaiting_delivery(*outbox, command.n);
        return ResultCode::kOk;
    }
    if (command.delivered && command.following != 0 && !context_.below_level_12()) {
        return remove_delivered(*outbox, command.n,
                                std::min(command.following, kOutboxFollowingMax));
    }
    std::string record;
    Item item;
    if (!queues_.get(*outbox, command.n, record, item)) {
        return ResultCode::kNotFound;
    }
    remove_delivery(*outbox, command.n, item);
    if (command.delivered) {
        ++outbox->acknowledged;
        ++context_.counters().sink_delivered;
    } else {
        give_up_delivery(*outbox, item, command);
    }
    return ResultCode::kOk;
}

void Outboxes::remove_delivery(Queue& outbox, std::uint64_t item_number, const Item& item) {
    queues_.remove(outbox, item_number, item);
    for (OutboxHeir& heir : outbox.heirs) {
        heir.left -= item_number <= heir.upto ? 1 : 0;
    }
    queues_.clear_heirs(outbox);
}

void Outboxes::give_up_delivery(Queue& outbox, Item item, const OutboxDone& command) {
    std::string request;
    if (!context_.below_level_22()) {
        // Only the first set can be without a layout.
        const std::uint64_t set = std::max<std::uint64_t>(context_.layout.self().value(), 1);
        request = with_carried_id(item.message.body, id_in_outbox(set, outbox.name, command.n));
        item.message.body = request;
    }
    ++outbox.dead_lettered;
    ++context_.counters().sink_dead_lettered;
    const std::string_view queue = command.dead_letter;
    if (command.fate == OutboxDone::Fate::kParked && context_.parks() &&
        (queue.empty() || !queues_.has_room(QueueKind::kOperator, queue, 1, item.bytes()))) {
        steps::trace_given_up(context_, item.message.body, steps::sink_copy(outbox.name),
                              parking_queue("sink", outbox.name), command.reason);
        // Without a dead-letter queue, this call only emits the event.
        queues_.move_to_dead_letter(outbox, {}, item, command.reason);
        queues_.operator_queues().park(outbox.name, item, command.reason);
        return;
    }
    context_.lose(Loss::kSinkGaveUp, outbox.name, queue.empty() ? 1 : 0);
    steps::trace_given_up(context_, item.message.body, steps::sink_copy(outbox.name), queue,
                          command.reason);
    queues_.move_to_dead_letter(outbox, queue, item, command.reason);
}

// A set that may send its newer deliveries before this one no longer waits, so nothing is counted
// down for it.
void Outboxes::notify_sets_awaiting_delivery(Queue& outbox, std::uint64_t item_number) {
    for (OutboxHeir& heir : outbox.heirs) {
        if (heir.upto <= item_number) {
            heir.upto = heir.left = 0;
            queues_.mark(outbox);
        }
    }
    queues_.clear_heirs(outbox);
}

// The leader knows the sizes from its reads, and the others find them in one scan.
ResultCode Outboxes::remove_delivered(Queue& outbox, std::uint64_t first, std::uint64_t following) {
    if (first > outbox.tail) {
        return ResultCode::kNotFound;
    }
    const std::uint64_t last = std::min(first + following, outbox.tail);
    const bool backlog = outbox.messages >= kBacklogItems && following >= kRangeDeleteItemsMin;
    if (backlog && first > outbox.front + 1) {
        // The scan sets `front`.
        queues_.scan(outbox, 0, [](std::uint64_t, std::string_view) { return false; });
    }
    first = std::max(first, outbox.front + 1);
    std::vector<std::pair<std::uint64_t, std::uint64_t>> sizes_by_number;
    std::uint64_t next = first;
    for (; next <= last && outbox.read.has_size_of(next); ++next) {
        sizes_by_number.emplace_back(next, outbox.read.size_of(next));
    }
    queues_.items_.scan(outbox.id, next, last,
                        [&](std::uint64_t item_number, std::string_view record) {
                            if (Item item; decode(record, item)) {
                                sizes_by_number.emplace_back(item_number, item.bytes());
                            }
                            return true;
                        });
    if (sizes_by_number.empty()) {
        return ResultCode::kNotFound;
    }
    // The front of a backlog is dropped as one range, without a tombstone for each row.
    const bool dropped = backlog && first == outbox.front + 1;
    if (dropped) {
        context_.kv.drop(key_of(Table::kItem, outbox.id, first),
                         key_of(Table::kItem, outbox.id, last + 1));
        outbox.front = last;
        outbox.read.forget_through(last);
        queues_.mark(outbox);
    }
    for (const auto& [item_number, bytes] : sizes_by_number) {
        if (dropped) {
            --outbox.messages;
            outbox.bytes -= std::min(outbox.bytes, bytes);
        } else {
            queues_.remove(outbox, item_number, bytes);
        }
        for (OutboxHeir& heir : outbox.heirs) {
            heir.left -= item_number <= heir.upto ? 1 : 0;
        }
    }
    queues_.clear_heirs(outbox);
    outbox.acknowledged += sizes_by_number.size();
    context_.counters().sink_delivered += sizes_by_number.size();
    return ResultCode::kOk;
}

// A sixteenth of the capacity is kept for the publishes that come before the next step.
bool Outboxes::is_full(const Queue& outbox) const {
    return !queues_.has_room(QueueKind::kOutbox, outbox.name, 1 + outbox.messages / 15,
                             1 + outbox.bytes / 15);
}

void Outboxes::set_parking_age(std::string_view sink, std::uint32_t age_s) {
    Queue* outbox = context_.below_level_21() ? nullptr : queues_.find(QueueKind::kOutbox, sink);
    if (outbox == nullptr) {
        return;
    }
    const bool changed = std::exchange(outbox->declared.retention_s, age_s) != age_s;
    // A timer further ahead is that of a delivery which is still too young.
    if (changed || (age_s != 0 && outbox->timer_at <= context_.now() + kOldDeliveriesCheckMs &&
                    is_full(*outbox))) {
        park_old_deliveries(*outbox, kParkedPerAppendMax);
    }
}

void Outboxes::park_old_deliveries(Queue& outbox, std::uint32_t budget) {
    SetMs next = 0;
    std::string record;
    while (next == 0 && outbox.declared.retention_s != 0 && outbox.messages != 0) {
        std::uint64_t oldest = 0;
        queues_.scan(outbox, 0, [&](std::uint64_t item_number, std::string_view bytes) {
            oldest = item_number;
            record = bytes;
            return false;
        });
        Item item;
        if (oldest == 0 || !decode(record, item)) {
            break;
        }
        const SetMs due = context_.calendar().end_of(
            item.sent_at, item.sent_at + SetMs{outbox.declared.retention_s} * 1000);
        if (due > context_.now()) {
            next = due;
        } else if (!is_full(outbox)) {
            next = context_.now() + kOldDeliveriesCheckMs;
        } else if (budget-- == 0) {
            next = context_.now();
        } else {
            remove_delivery(outbox, oldest, item);
            give_up_delivery(outbox, item,
                             {outbox.name,
                              oldest,
                              false,
                              "too old for a full outbox",
                              {},
                              0,
                              OutboxDone::Fate::kParked});
        }
    }
    queues_.set_timer(outbox, next);
}

std::vector<std::string> Outboxes::sinks_with_backlog() const {
    std::vector<std::string> sinks;
    for (const auto& [key, queue] : queues_.by_name_) {
        if (queue->kind == QueueKind::kOutbox && queue->messages != 0) {
            sinks.push_back(queue->name);
        }
    }
    return sinks;
}

void Outboxes::make_sets_await_outbox_backlog(const std::vector<GroupId>& sets) {
    for (std::string& sink : sinks_with_backlog()) {
        Queue& outbox = *queues_.find(QueueKind::kOutbox, sink);
        for (const GroupId set : sets) {
            outbox.heirs.push_back({set, outbox.tail, outbox.messages});
        }
        queues_.mark(outbox);
        // A sink that needs no order lets the other sets deliver without waiting for these.
        context_.out->ready_sinks.push_back(std::move(sink));
    }
}

void Outboxes::pause_sink_for_prefix_owner(std::string_view sink, GroupId owner) {
    Queue& outbox = queues_.open(QueueKind::kOutbox, sink);
    outbox.awaits = owner;
    queues_.mark(outbox);
}

void Outboxes::pause_only_these_sinks(const std::vector<std::string>& sinks, GroupId owner) {
    for (const auto& [key, queue] : queues_.by_name_) {
        if (std::ranges::find(sinks, queue->name) == sinks.end()) {
            queues_.take_clear(owner, queue->name);
        }
    }
    for (const std::string& sink : sinks) {
        pause_sink_for_prefix_owner(sink, owner);
    }
}

std::string_view Outboxes::first_sink_paused_for_other_set() const {
    for (const auto& [key, queue] : queues_.by_name_) {
        if (queue->awaits) {
            return queue->name;
        }
    }
    return {};
}

}  // namespace causeway::state
