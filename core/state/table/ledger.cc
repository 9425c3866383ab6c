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

void set_allowances(Account& account, const std::vector<Allowance>& allowances) {
    for (LedgerLine& line : account.lines) {
        line.max = line.member_max = kNoLimit;
    }
    for (const Allowance& allowance : allowances) {
        account[allowance.budget].max = allowance.max;
        account[allowance.budget].member_max = allowance.member_max;
    }
}

bool is_stored(Budget budget) {
    return std::ranges::find(kStoredBudgets, budget) != kStoredBudgets.end();
}

bool holds_any(const auto& lines) {
    return std::ranges::any_of(lines, [](const LedgerLine& line) { return line.held != 0; });
}

}  // namespace

std::vector<Allowance> Account::allowances() const {
    std::vector<Allowance> all;
    for (std::size_t i = 0; i < kBudgets; ++i) {
        if (lines[i].max != kNoLimit || lines[i].member_max != kNoLimit) {
            all.push_back({static_cast<Budget>(i), lines[i].max, lines[i].member_max});
        }
    }
    return all;
}

bool Ledger::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kAccount);
    kv_.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view value) {
        AccountRow row;
        ok = read_row(value, row);
        Account& account = open(key.substr(1));
        for (std::size_t i = 0; ok && i < row.lines.size(); ++i) {
            set_held(account, kStoredBudgets[i], row.lines[i].held);
            account[kStoredBudgets[i]] = std::move(row.lines[i]);
        }
        set_allowances(account, ok ? row.allowances : std::vector<Allowance>());
        return ok;
    });
    return ok;
}

void Ledger::flush() {
    for (Account* account : std::exchange(listed_, {})) {
        account->listed = false;
        AccountRow row{{}, account->allowances()};
        row.lines.reserve(kStoredBudgets.size());
        for (const Budget budget : kStoredBudgets) {
            row.lines.push_back((*account)[budget]);
        }
        const std::string key = key_of(Table::kAccount, account->owner);
        const bool changed = std::exchange(account->changed, false);
        if (changed && (holds_any(row.lines) || !row.allowances.empty())) {
            put_row(kv_, key, row);
        } else if (changed) {
            kv_.erase(key);
        }
        if (!holds_any(account->lines) && row.allowances.empty()) {
            accounts_.erase(accounts_.find(account->owner));
        }
    }
}

Account& Ledger::open(std::string_view tenant_member) {
    auto at = accounts_.find(owner_in(tenant_member));
    if (at == accounts_.end()) {
        at = accounts_.try_emplace(std::string(owner_in(tenant_member))).first;
        at->second.owner = at->first;
        queue_for_flush(at->second);
    }
    return at->second;
}

const Account& Ledger::find(std::string_view tenant_member) const {
    static const Account nobody{};
    static const Account newcomer{.owner = "new", .lines = {}};
    if (const auto at = accounts_.find(owner_in(tenant_member)); at != accounts_.end()) {
        return at->second;
    }
    return owner_in(tenant_member).empty() ? nobody : newcomer;
}

void Ledger::queue_for_flush(Account& account) {
    if (!std::exchange(account.listed, true)) {
        listed_.push_back(&account);
    }
}

void Ledger::set_held(Account& account, Budget budget, std::uint64_t held) {
    Sum& sum = sums_[static_cast<std::size_t>(budget)];
    const std::uint64_t before = std::exchange(account[budget].held, held);
    sum.entered += held - before;
    sum.owned += account.owner.empty() ? 0 : held - before;
    sum.users = sum.users + (held != 0 ? 1 : 0) - (before != 0 ? 1 : 0);
}

void Ledger::enter(Account& account, Budget budget, Change change) {
    LedgerLine& line = account[budget];
    const std::uint64_t held = line.held + change.after;
    set_held(account, budget, held - std::min(held, change.before));
    if (is_stored(budget)) {
        account.changed = true;
        queue_for_flush(account);
    } else if (line.held == 0 && budget != Budget::kInboxBytes) {  // Its sessions keep it open.
        queue_for_flush(account);
    }
}

void Ledger::enter(Account& account, Budget budget, std::string_view member, Change change) {
    LedgerLine& line = account[budget];
    const auto from = static_cast<std::size_t>(std::bit_width(change.before));
    const auto to = static_cast<std::size_t>(std::bit_width(change.after));
    if (line.held_by_bit_width.size() <= std::max(from, to)) {
        line.held_by_bit_width.resize(std::max(from, to) + 1);
    }
    line.held_by_bit_width[from] -= std::min(line.held_by_bit_width[from], change.before);
    line.held_by_bit_width[to] += change.after;
    if (change.after > line.largest_held) {
        if (line.largest != member) {
            line.largest = member;
        }
        line.largest_held = change.after;
    } else if (change.before == line.largest_held && member == line.largest) {
        line.largest_held = change.after;
    }
    enter(account, budget, change);
    // A row must not depend on whether its account was forgotten in between.
    if (line.held == 0 && is_stored(budget)) {
        line.held_by_bit_width.clear();
        line.largest.clear();
        line.largest_held = 0;
    }
}

void Ledger::set_quota(const SetQuota& quota) {
    Account& account = open(quota.owner);
    set_allowances(account, quota.allowances);
    account.changed = true;
    queue_for_flush(account);
}

}  // namespace causeway::state
