#include "core/state/table/ledger.h"

#include <algorithm>
#include <utility>

#include "core/state/table/ledger_fields.h"
#include "core/state/table/row_codec.h"
#include "core/state/table/tables.h"

namespace causeway::state {

template struct RowCodec<OwnerAccountRow>;
template struct RowCodec<RetainedOrBirthUsageRow>;

namespace {

void set_account_quotas(OwnerAccount& account, const std::vector<Allowance>& allowances) {
    for (BudgetUsage& line : account.usage_by_budget) {
        line.owner_quota = line.member_quota = kNoLimit;
    }
    for (const Allowance& allowance : allowances) {
        account[allowance.budget].owner_quota = allowance.max;
        account[allowance.budget].member_quota = allowance.member_max;
    }
}

bool is_stored(Budget budget) {
    return std::ranges::find(kStoredBudgets, budget) != kStoredBudgets.end();
}

bool has_any_usage(const auto& lines) {
    return std::ranges::any_of(lines, [](const BudgetUsage& line) { return line.used != 0; });
}

}  // namespace

std::vector<Allowance> OwnerAccount::quotas() const {
    std::vector<Allowance> all;
    for (std::size_t i = 0; i < kBudgets; ++i) {
        if (usage_by_budget[i].owner_quota != kNoLimit ||
            usage_by_budget[i].member_quota != kNoLimit) {
            all.push_back({static_cast<Budget>(i), usage_by_budget[i].owner_quota,
                           usage_by_budget[i].member_quota});
        }
    }
    return all;
}

bool UsageLedger::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kAccount);
    kv_.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view value) {
        OwnerAccountRow row;
        ok = read_row(value, row);
        OwnerAccount& account = open_account(key.substr(1));
        for (std::size_t i = 0; ok && i < row.usage_by_budget.size(); ++i) {
            set_usage(account, kStoredBudgets[i], row.usage_by_budget[i].used);
            account[kStoredBudgets[i]] = std::move(row.usage_by_budget[i]);
        }
        set_account_quotas(account, ok ? row.quotas : std::vector<Allowance>());
        return ok;
    });
    return ok;
}

void UsageLedger::flush() {
    for (OwnerAccount* account : std::exchange(accounts_to_flush_, {})) {
        account->is_queued_for_flush = false;
        OwnerAccountRow row{{}, account->quotas()};
        row.usage_by_budget.reserve(kStoredBudgets.size());
        for (const Budget budget : kStoredBudgets) {
            row.usage_by_budget.push_back((*account)[budget]);
        }
        const std::string key = key_of(Table::kAccount, account->owner);
        const bool changed = std::exchange(account->is_dirty, false);
        if (changed && (has_any_usage(row.usage_by_budget) || !row.quotas.empty())) {
            put_row(kv_, key, row);
        } else if (changed) {
            kv_.erase(key);
        }
        if (!has_any_usage(account->usage_by_budget) && row.quotas.empty()) {
            accounts_by_owner_.erase(accounts_by_owner_.find(account->owner));
        }
    }
}

OwnerAccount& UsageLedger::open_account(std::string_view owner_and_member) {
    auto at = accounts_by_owner_.find(owner_in(owner_and_member));
    if (at == accounts_by_owner_.end()) {
        at = accounts_by_owner_.try_emplace(std::string(owner_in(owner_and_member))).first;
        at->second.owner = at->first;
        queue_for_flush(at->second);
    }
    return at->second;
}

const OwnerAccount& UsageLedger::find_account(std::string_view owner_and_member) const {
    static const OwnerAccount nobody{};
    static const OwnerAccount newcomer{.owner = "new", .usage_by_budget = {}};
    if (const auto at = accounts_by_owner_.find(owner_in(owner_and_member));
        at != accounts_by_owner_.end()) {
        return at->second;
    }
    return owner_in(owner_and_member).empty() ? nobody : newcomer;
}

void UsageLedger::queue_for_flush(OwnerAccount& account) {
    if (!std::exchange(account.is_queued_for_flush, true)) {
        accounts_to_flush_.push_back(&account);
    }
}

void UsageLedger::set_usage(OwnerAccount& account, Budget budget, std::uint64_t held) {
    BudgetTotals& sum = totals_by_budget_[static_cast<std::size_t>(budget)];
    const std::uint64_t before = std::exchange(account[budget].used, held);
    sum.usage_of_all_accounts += held - before;
    sum.usage_of_owner_accounts += account.owner.empty() ? 0 : held - before;
    sum.accounts_with_usage = sum.accounts_with_usage + (held != 0 ? 1 : 0) - (before != 0 ? 1 : 0);
}

void UsageLedger::record_change(OwnerAccount& account, Budget budget, UsageChange change) {
    BudgetUsage& line = account[budget];
    const std::uint64_t used = line.used + change.after;
    set_usage(account, budget, used - std::min(used, change.before));
    if (is_stored(budget)) {
        account.is_dirty = true;
        queue_for_flush(account);
    } else if (line.used == 0 && budget != Budget::kInboxBytes) {
        // An account with inboxes stays open because of its sessions.
        queue_for_flush(account);
    }
}

void UsageLedger::record_change(OwnerAccount& account, Budget budget, std::string_view member,
                                UsageChange change) {
    BudgetUsage& line = account[budget];
    const auto from = static_cast<std::size_t>(std::bit_width(change.before));
    const auto to = static_cast<std::size_t>(std::bit_width(change.after));
    if (line.member_usage_by_size_class.size() <= std::max(from, to)) {
        line.member_usage_by_size_class.resize(std::max(from, to) + 1);
    }
    line.member_usage_by_size_class[from] -=
        std::min(line.member_usage_by_size_class[from], change.before);
    line.member_usage_by_size_class[to] += change.after;
    if (change.after > line.largest_member_usage) {
        if (line.largest_member != member) {
            line.largest_member = member;
        }
        line.largest_member_usage = change.after;
    } else if (change.before == line.largest_member_usage && member == line.largest_member) {
        line.largest_member_usage = change.after;
    }
    record_change(account, budget, change);
    // A row must not depend on whether its account was forgotten in between.
    if (line.used == 0 && is_stored(budget)) {
        line.member_usage_by_size_class.clear();
        line.largest_member.clear();
        line.largest_member_usage = 0;
    }
}

void UsageLedger::set_quota(const SetQuota& quota) {
    OwnerAccount& account = open_account(quota.owner);
    set_account_quotas(account, quota.allowances);
    account.is_dirty = true;
    queue_for_flush(account);
}

}  // namespace causeway::state
