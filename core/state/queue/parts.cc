#include "core/state/queue/parts.h"

#include "core/state/table/budgets.h"
#include "core/state/table/queue_survey.h"
#include "core/state/table/tables.h"

namespace causeway::state {

bool QueueParts::load() {
    bool ok = true;
    const auto each = [&](Table table, auto read) {
        const std::string prefix = key_of(table);
        context_.kv.scan(prefix, after_prefix(prefix),
                         [&](std::string_view key, std::string_view row) {
                             ok = ok && read(row, by_name_[std::string(key.substr(1))]);
                             return ok;
                         });
    };
    each(Table::kPart, [](auto row, Part& part) { return read_row<PartRow>(row, part); });
    each(Table::kDefinition, [](auto row, Part& part) { return read_row(row, part.definition); });
    each(Table::kJobs, [](auto row, Part& part) { return read_row(row, part.work); });
    for (auto& [name, part] : by_name_) {
        part.name = name;
        ok = ok && part.id != 0;
        if (part.timer_at != 0) {
            timers_[{part.timer_at, part.id}] = &part;
        }
    }
    return ok;
}

void QueueParts::add_all_to_ledger() {
    for (auto& [name, part] : by_name_) {
        add_to_ledger(part);
    }
}

void QueueParts::add_to_ledger(Part& part) {
    remove_from_ledger(part);
    part.account = &context_.ledger.open(part.settings().holder);
    context_.ledger.enter(*part.account, Budget::kQueues, {0, 1});
    set_ledger_bytes(part, part.held_bytes());
}

void QueueParts::remove_from_ledger(Part& part) {
    if (part.account != nullptr) {
        set_ledger_bytes(part, 0);
        context_.ledger.enter(*std::exchange(part.account, nullptr), Budget::kQueues, {1, 0});
    }
}

void QueueParts::set_ledger_bytes(Part& part, std::uint64_t bytes) {
    if (bytes != part.ledger_bytes) {
        context_.ledger.enter(*part.account, Budget::kQueueBytes, part.name,
                              {std::exchange(part.ledger_bytes, bytes), bytes});
    }
}

void QueueParts::end_entry() {
    for (Part* part : touched_) {
        part->touched = false;
        set_ledger_bytes(*part, part->held_bytes());
    }
    touched_.clear();
}

bool QueueParts::has_capacity(std::string_view tenant) const {
    return admits(context_, claim_of(context_, Budget::kQueues, tenant), 1);
}

std::uint64_t QueueParts::capacity_of(const Part& part) const {
    constexpr Budget kBudget = Budget::kQueueBytes;
    if (context_.meta.limits.queues_bytes_max == kNoLimit &&
        (*part.account)[kBudget].max == kNoLimit) {
        return kNoLimit;
    }
    const std::uint64_t with_entered =
        part.ledger_bytes + room_for(context_, {kBudget, context_.ledger.entered(kBudget),
                                                *part.account, part.ledger_bytes});
    return with_entered - std::min(with_entered, part.held_bytes());
}

std::uint64_t QueueParts::capacity_of_new_queue() const {
    return context_.below_level_22()
               ? kNoLimit
               : room_for(context_, claim_of(context_, Budget::kQueueBytes, {}));
}

// The largest queue holds at least the average, so a full pool always has one to name.
std::uint64_t QueueParts::shared_full_percent(const Part& part) const {
    const std::uint64_t capacity = capacity_of(part);
    if (capacity == kNoLimit) {
        return 0;
    }
    const std::uint64_t total = context_.ledger.entered(Budget::kQueueBytes);
    const std::uint64_t held = part.held_bytes();
    return std::max(percent_full(held, held + capacity),
                    held >= total / by_name_.size()
                        ? percent_full(total, context_.meta.limits.queues_bytes_max)
                        : 0);
}

void QueueParts::flush() {
    for (Part* part : dirty_) {
        put_row<PartRow>(context_.kv, key_of(Table::kPart, part->name), *part);
        part->dirty = false;
    }
    dirty_.clear();
}

Part* QueueParts::find(std::string_view name) {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : &found->second;
}

Part& QueueParts::open(std::string_view name, std::string_view tenant) {
    if (Part* found = find(name)) {
        return *found;
    }
    Part& part = by_name_[std::string(name)];
    part.name = name;
    part.id = context_.meta.next_id++;
    part.storage = context_.meta.next_id++;
    part.definition.revision = {0, context_.date(), context_.date()};
    part.definition.settings.holder = context_.holder_of(tenant);
    add_to_ledger(part);
    put_row(context_.kv, key_of(Table::kDefinition, name), part.definition);
    context_.out->changed_records.push_back(std::string(mq::kQueueChanged).append(name));
    mark_dirty(part);
    return part;
}

void QueueParts::erase(Part& part) {
    remove_from_ledger(part);
    std::erase(touched_, &part);
    std::erase(dirty_, &part);
    timers_.erase({part.timer_at, part.id});
    for (const Table table : {Table::kPart, Table::kDefinition, Table::kJobs}) {
        context_.kv.erase(key_of(table, part.name));
    }
    by_name_.erase(by_name_.find(part.name));
}

void QueueParts::reset_part(Part& part) {
    timers_.erase({part.timer_at, part.id});
    PartRow row;
    row.id = context_.meta.next_id++;
    row.storage = context_.meta.next_id++;
    row.tail = part.tail;
    row.home_is_full = part.home_is_full;
    static_cast<PartRow&>(part) = row;
    if (!std::exchange(part.work, {}).jobs.empty()) {
        context_.kv.erase(key_of(Table::kJobs, part.name));
    }
    mark_dirty(part);
}

void QueueParts::mark_dirty(Part& part) {
    if (!part.touched) {
        part.touched = true;
        touched_.push_back(&part);
    }
    if (!part.dirty) {
        part.dirty = true;
        dirty_.push_back(&part);
    }
}

void QueueParts::wake_at(Part& part, SetMs at) {
    if (earlier(part.timer_at, at) != part.timer_at) {
        timers_.erase({part.timer_at, part.id});
        part.timer_at = at;
        timers_[{at, part.id}] = &part;
        mark_dirty(part);
    }
}

Part* QueueParts::take_due() {
    if (timers_.empty() || next_timer() > context_.now()) {
        return nullptr;
    }
    Part* part = timers_.begin()->second;
    timers_.erase(timers_.begin());
    part->timer_at = 0;
    mark_dirty(*part);
    return part;
}

}  // namespace causeway::state
