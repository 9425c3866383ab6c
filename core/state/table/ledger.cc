#include "core/state/table/ledger.h"

#include <algorithm>
#include <utility>

#include "core/state/table/ledger_fields.h"
#include "core/state/table/row_codec.h"
#include "core/state/table/tables.h"

namespace causeway::state {

template struct RowCodec<AccountRow>;
template struct RowCodec<DeviceUsageRow>;

namespace {

void set_allowances(TenantAccount& account, const std::vector<Allowance>& allowances) {
    for (BudgetUsage& line : account.lines) {
        line.tenant_quota = line.member_quota = kNoLimit;
    }
    for (const Allowance& allowance : allowances) {
        account[allowance.budget].tenant_quota = allowance.max;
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

std::vector<Allowance> TenantAccount::allowances() const {
    std::vector<Allowance> all;
    for (std::size_t i = 0; i < kBudgets; ++i) {
        if (lines[i].tenant_quota != kNoLimit || lines[i].member_quota != kNoLimit) {
            all.push_back({static_cast<Budget>(i), lines[i].tenant_quota, lines[i].member_quota});
        }
    }
    return all;
}

bool UsageLedger::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kAccount);
    kv_.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view value) {
        AccountRow row;
        ok = read_row(value, row);
        TenantAccount& account = open_account(key.substr(1));
        for (std::size_t i = 0; ok && i < row.lines.size(); ++i) {
            set_usage(account, kStoredBudgets[i], row.lines[i].used);
            account[kStoredBudgets[i]] = std::move(row.lines[i]);
        }
        set_allowances(account, ok ? row.allowances : std::vector<Allowance>());
        return ok;
    });
    return ok;
}

void UsageLedger::flush() {
    for (TenantAccount* account : std::exchange(accounts_to_flush_, {})) {
        account->is_queued_for_flush = false;
        AccountRow row{{}, account->allowances()};
        row.lines.reserve(kStoredBudgets.size());
        for (const Budget budget : kStoredBudgets) {
            row.lines.push_back((*account)[budget]);
        }
        const std::string key = key_of(Table::kAccount, account->tenant);
        const bool changed = std::exchange(account->is_dirty, false);
        if (changed && (has_any_usage(row.lines) || !row.allowances.empty())) {
            put_row(kv_, key, row);
        } else if (changed) {
            kv_.erase(key);
        }
        if (!has_any_usage(account->lines) && row.allowances.empty()) {
            accounts_by_tenant_.erase(accounts_by_tenant_.find(account->tenant));
        }
    }
}

TenantAccount& UsageLedger::open_account(std::string_view tenant_member) {
    auto at = accounts_by_tenant_.find(owner_in(tenant_member));
    if (at == accounts_by_tenant_.end()) {
        at = accounts_by_tenant_.try_emplace(std::string(owner_in(tenant_member))).first;
        at->second.tenant = at->first;
        queue_for_flush(at->second);
    }
    return at->second;
}

const TenantAccount& UsageLedger::find_account(std::string_view tenant_member) const {
    static const TenantAccount nobody{};
    static const TenantAccount newcomer{.tenant = "new", .lines = {}};
    if (const auto at = accounts_by_tenant_.find(owner_in(tenant_member));
        at != accounts_by_tenant_.end()) {
        return at->second;
    }
    return owner_in(tenant_member).empty() ? nobody : newcomer;
}

void UsageLedger::queue_for_flush(TenantAccount& account) {
    if (!std::exchange(account.is_queued_for_flush, true)) {
        accounts_to_flush_.push_back(&account);
    }
}

void UsageLedger::set_usage(TenantAccount& account, Budget budget, std::uint64_t held) {
    BudgetTotals& sum = totals_by_budget_[static_cast<std::size_t>(budget)];
    const std::uint64_t before = std::exchange(account[budget].used, held);
    sum.usage_of_all_accounts += held - before;
    sum.usage_of_tenant_accounts += account.tenant.empty() ? 0 : held - before;
    sum.accounts_with_usage = sum.accounts_with_usage + (held != 0 ? 1 : 0) - (before != 0 ? 1 : 0);
}

void UsageLedger::record_change(TenantAccount& account, Budget budget, UsageChange change) {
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

void UsageLedger::record_change(TenantAccount& account, Budget budget, std::string_view member,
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
    TenantAccount& account = open_account(quota.owner);
    set_allowances(account, quota.allowances);
    account.is_dirty = true;
    queue_for_flush(account);
}

}  // namespace causeway::state
