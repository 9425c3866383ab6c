// Counts what each owner (core/message/usage.h) holds of each budget of a set, and keeps its
// quotas. It decides nothing; budgets.h does. Apply thread only.
//
// Invariants:
// - The usage of kStoredBudgets is stored, and so are the quotas. The part that holds what any
//   other budget counts records it again when it loads.
// - Usage, but for the largest member, follows from the table alone. So a replica that was
//   restarted decides like one that was not.
// - An account stays at one address while it uses any budget.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/usage.h"
#include "core/state/table/kv.h"

namespace causeway::state {

struct BudgetUsage {
    std::uint64_t used = 0;
    // Element i sums the usage of the owner's members (devices, users, queues or streams) whose
    // own usage has i bits. That separates the large members from the small ones without a list of
    // either.
    std::vector<std::uint64_t> member_usage_by_size_class;
    std::string largest_member;
    std::uint64_t largest_member_usage = 0;
    std::uint64_t owner_quota = kNoLimit;
    std::uint64_t member_quota = kNoLimit;
};

// These budgets are stored, in the order of OwnerAccountRow::usage_by_budget.
inline constexpr std::array kStoredBudgets = {
    Budget::kRetainedMessages, Budget::kRetainedBytes, Budget::kDevices,   Budget::kDeviceBytes,
    Budget::kShadowBytes,      Budget::kBirths,        Budget::kBirthBytes};

struct OwnerAccount {
    std::string_view owner;
    std::array<BudgetUsage, kBudgets> usage_by_budget;
    bool is_queued_for_flush = false;
    bool is_dirty = false;

    BudgetUsage& operator[](Budget budget) {
        return usage_by_budget[static_cast<std::size_t>(budget)];
    }
    const BudgetUsage& operator[](Budget budget) const {
        return usage_by_budget[static_cast<std::size_t>(budget)];
    }
    [[nodiscard]] std::vector<Allowance> quotas() const;
};

struct OwnerAccountRow {
    std::vector<BudgetUsage> usage_by_budget;
    std::vector<Allowance> quotas;
};

// UsageChange is what one device, queue or stream, or a part of an owner, uses of a budget before
// and after an update.
struct UsageChange {
    std::uint64_t before = 0;
    std::uint64_t after = 0;
};

class UsageLedger {
public:
    using Accounts = std::map<std::string, OwnerAccount, std::less<>>;

    explicit UsageLedger(Kv& kv) : kv_(kv) {}
    // Returns false if a row is damaged.
    bool load();
    // Writes the rows that have changed, and forgets the accounts that are empty.
    void flush();

    // Both return the owner's account, which is empty if it has none yet.
    OwnerAccount& open_account(std::string_view owner_and_member);
    [[nodiscard]] const OwnerAccount& find_account(std::string_view owner_and_member) const;
    [[nodiscard]] const Accounts& accounts() const { return accounts_by_owner_; }

    // Both record a change. Usage stops at 0, as shadows below level 21 were not counted.
    void record_change(OwnerAccount& account, Budget budget, UsageChange change);
    void record_change(OwnerAccount& account, Budget budget, std::string_view member,
                       UsageChange change);
    void set_quota(const SetQuota& quota);

    [[nodiscard]] std::uint64_t total_usage(Budget budget) const {
        return totals_of(budget).usage_of_all_accounts;
    }
    [[nodiscard]] std::uint64_t usage_of_owners(Budget budget) const {
        return totals_of(budget).usage_of_owner_accounts;
    }
    [[nodiscard]] std::size_t active_account_count(Budget budget) const {
        return totals_of(budget).accounts_with_usage;
    }

private:
    struct BudgetTotals {
        std::uint64_t usage_of_all_accounts = 0;
        std::uint64_t usage_of_owner_accounts = 0;
        std::size_t accounts_with_usage = 0;
    };
    [[nodiscard]] const BudgetTotals& totals_of(Budget budget) const {
        return totals_by_budget_[static_cast<std::size_t>(budget)];
    }
    void set_usage(OwnerAccount& account, Budget budget, std::uint64_t held);
    void queue_for_flush(OwnerAccount& account);

    Kv& kv_;
    Accounts accounts_by_owner_;
    std::array<BudgetTotals, kBudgets> totals_by_budget_{};
    std::vector<OwnerAccount*> accounts_to_flush_;
};

}  // namespace causeway::state
