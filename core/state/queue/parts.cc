#include "core/state/queue/parts.h"

#include "core/state/table/budgets.h"
#include "core/state/table/queue_survey.h"
#include "core/state/table/tables.h"

namespace causeway::state {

bool QueueParts::load() {
    bool ok = true;
    const auto each = [&](Table table, auto read) {
        ok = ok && load_rows_with_prefix(context_.kv, key_of(table), [&](auto key, auto row) {
                 return read(row, by_name_[std::string(key.substr(1))]);
             });
    };
    each(Table::kPart, [](auto row, QueuePart& part) { return read_row<QueuePartRow>(row, part); });
    each(Table::kDefinition,
         [](auto row, QueuePart& part) { return read_row(row, part.definition); });
    each(Table::kJobs, [](auto row, QueuePart& part) { return read_row(row, part.jobs_row); });
    for (auto& [name, part] : by_name_) {
        part.name = name;
        ok = ok && part.id != 0;
        if (part.next_work_due_at != 0) {
            parts_by_timer_[{part.next_work_due_at, part.id}] = &part;
        }
    }
    return ok;
}

void QueueParts::charge_all_to_tenants() {
    for (auto& [name, part] : by_name_) {
        charge_to_its_tenant(part);
    }
}

void QueueParts::charge_to_its_tenant(QueuePart& part) {
    remove_from_ledger(part);
    part.account = &context_.ledger.open_account(part.settings().holder);
    context_.ledger.record_change(*part.account, Budget::kQueues, {0, 1});
    set_ledger_bytes(part, part.occupied_bytes());
}

void QueueParts::remove_from_ledger(QueuePart& part) {
    if (part.account != nullptr) {
        set_ledger_bytes(part, 0);
        context_.ledger.record_change(*std::exchange(part.account, nullptr), Budget::kQueues,
                                      {1, 0});
    }
}

void QueueParts::set_ledger_bytes(QueuePart& part, std::uint64_t bytes) {
    if (bytes != part.ledger_bytes) {
        context_.ledger.record_change(*part.account, Budget::kQueueBytes, part.name,
                                      {std::exchange(part.ledger_bytes, bytes), bytes});
    }
}

void QueueParts::charge_changed_parts() {
    for (QueuePart* part : parts_changed_in_entry_) {
        part->changed_in_entry = false;
        set_ledger_bytes(*part, part->occupied_bytes());
    }
    parts_changed_in_entry_.clear();
}

bool QueueParts::may_create_queue(std::string_view tenant) const {
    return is_within_share_and_quota(context_, claim_for_owner(context_, Budget::kQueues, tenant),
                                     1);
}

std::uint64_t QueueParts::bytes_left_in_tenant_budget(const QueuePart& part) const {
    constexpr Budget kBudget = Budget::kQueueBytes;
    if (context_.meta.limits.queues_bytes_max == kNoLimit &&
        (*part.account)[kBudget].owner_quota == kNoLimit) {
        return kNoLimit;
    }
    const std::uint64_t with_entered =
        part.ledger_bytes +
        capacity_left_for(context_, {kBudget, context_.ledger.total_usage(kBudget), *part.account,
                                     part.ledger_bytes});
    return with_entered - std::min(with_entered, part.occupied_bytes());
}

std::uint64_t QueueParts::free_bytes_of_new_queue() const {
    return context_.below_level_22()
               ? kNoLimit
               : capacity_left_for(context_, claim_for_owner(context_, Budget::kQueueBytes, {}));
}

// The largest queue holds at least the average, so some queue is always reported when the budget is
// full.
std::uint64_t QueueParts::budget_full_percent(const QueuePart& part) const {
    const std::uint64_t capacity = bytes_left_in_tenant_budget(part);
    if (capacity == kNoLimit) {
        return 0;
    }
    const std::uint64_t total = context_.ledger.total_usage(Budget::kQueueBytes);
    const std::uint64_t held = part.occupied_bytes();
    return std::max(percent_full(held, held + capacity),
                    held >= total / by_name_.size()
                        ? percent_full(total, context_.meta.limits.queues_bytes_max)
                        : 0);
}

void QueueParts::flush() {
    for (QueuePart* part : parts_with_unwritten_row_) {
        put_row<QueuePartRow>(context_.kv, key_of(Table::kPart, part->name), *part);
        part->has_unwritten_row = false;
    }
    parts_with_unwritten_row_.clear();
}

QueuePart* QueueParts::find_part(std::string_view name) {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : &found->second;
}

QueuePart& QueueParts::find_or_create_part(std::string_view name, std::string_view tenant) {
    if (QueuePart* found = find_part(name)) {
        return *found;
    }
    QueuePart& part = by_name_[std::string(name)];
    part.name = name;
    part.id = context_.meta.next_id++;
    part.storage_id = context_.meta.next_id++;
    part.definition.revision = {0, context_.date(), context_.date()};
    part.definition.settings.holder = context_.holder_of(tenant);
    charge_to_its_tenant(part);
    put_row(context_.kv, key_of(Table::kDefinition, name), part.definition);
    context_.out->changed_records.push_back(std::string(mq::kQueueChanged).append(name));
    mark_changed(part);
    return part;
}

void QueueParts::erase_part(QueuePart& part) {
    remove_from_ledger(part);
    std::erase(parts_changed_in_entry_, &part);
    std::erase(parts_with_unwritten_row_, &part);
    parts_by_timer_.erase({part.next_work_due_at, part.id});
    for (const Table table : {Table::kPart, Table::kDefinition, Table::kJobs}) {
        context_.kv.erase(key_of(table, part.name));
    }
    by_name_.erase(by_name_.find(part.name));
}

void QueueParts::reset_part_to_empty(QueuePart& part) {
    parts_by_timer_.erase({part.next_work_due_at, part.id});
    QueuePartRow row;
    row.id = context_.meta.next_id++;
    row.storage_id = context_.meta.next_id++;
    row.newest_message_number = part.newest_message_number;
    row.home_is_full = part.home_is_full;
    static_cast<QueuePartRow&>(part) = row;
    if (!std::exchange(part.jobs_row, {}).jobs.empty()) {
        context_.kv.erase(key_of(Table::kJobs, part.name));
    }
    mark_changed(part);
}

void QueueParts::mark_changed(QueuePart& part) {
    if (!part.changed_in_entry) {
        part.changed_in_entry = true;
        parts_changed_in_entry_.push_back(&part);
    }
    if (!part.has_unwritten_row) {
        part.has_unwritten_row = true;
        parts_with_unwritten_row_.push_back(&part);
    }
}

void QueueParts::schedule_step_at(QueuePart& part, SetMs at) {
    if (earlier(part.next_work_due_at, at) != part.next_work_due_at) {
        parts_by_timer_.erase({part.next_work_due_at, part.id});
        part.next_work_due_at = at;
        parts_by_timer_[{at, part.id}] = &part;
        mark_changed(part);
    }
}

QueuePart* QueueParts::take_part_with_expired_timer() {
    if (parts_by_timer_.empty() || next_timer() > context_.now()) {
        return nullptr;
    }
    QueuePart* part = parts_by_timer_.begin()->second;
    parts_by_timer_.erase(parts_by_timer_.begin());
    part->next_work_due_at = 0;
    mark_changed(*part);
    return part;
}

}  // namespace causeway::state
