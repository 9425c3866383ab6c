// Counts what each tenant (core/message/usage.h) holds of each budget of a set, and keeps its
// quotas. It decides nothing; budgets.h does. Apply thread only.
//
// Invariants:
// - The lines of kStoredBudgets are stored, and so are the allowances. The part that holds what any
//   other budget counts enters it again when it loads.
// - A line, but for its largest member, follows from the table alone. So a replica that was
//   restarted decides like one that was not.
// - An account stays at one address while any of its lines is not 0.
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

struct LedgerLine {
    std::uint64_t held = 0;
    // Element i sums the usage of the members whose own usage has i bits. That separates the large
    // members from the small ones without a list of either.
    std::vector<std::uint64_t> held_by_bit_width;
    std::string largest;
    std::uint64_t largest_held = 0;
    std::uint64_t max = kNoLimit;
    std::uint64_t member_max = kNoLimit;
};

// These budgets are stored, in the order of AccountRow::lines.
inline constexpr std::array kStoredBudgets = {
    Budget::kRetainedMessages, Budget::kRetainedBytes, Budget::kDevices,   Budget::kDeviceBytes,
    Budget::kShadowBytes,      Budget::kBirths,        Budget::kBirthBytes};

struct Account {
    std::string_view owner;
    std::array<LedgerLine, kBudgets> lines;
    bool listed = false;   // flush() looks at it
    bool changed = false;  // and writes its row

    LedgerLine& operator[](Budget budget) { return lines[static_cast<std::size_t>(budget)]; }
    const LedgerLine& operator[](Budget budget) const {
        return lines[static_cast<std::size_t>(budget)];
    }
    [[nodiscard]] std::vector<Allowance> allowances() const;
};

// The stored part of an Account.
struct AccountRow {
    std::vector<LedgerLine> lines;
    std::vector<Allowance> allowances;
};

// Change is the usage of a member, or a part of its tenant's, before and after an update.
struct Change {
    std::uint64_t before = 0;
    std::uint64_t after = 0;
};

class Ledger {
public:
    using Accounts = std::map<std::string, Account, std::less<>>;

    explicit Ledger(Kv& kv) : kv_(kv) {}
    // Returns false if a row is damaged.
    bool load();
    // Writes the rows that have changed, and forgets the accounts that are empty.
    void flush();

    // Both return the account of the tenant in `tenant_member`, which is empty if it has none yet.
    Account& open(std::string_view tenant_member);
    [[nodiscard]] const Account& find(std::string_view tenant_member) const;
    [[nodiscard]] const Accounts& all() const { return accounts_; }

    // Both record a change of usage. A line stops at 0, as shadows below level 21 were not entered.
    void enter(Account& account, Budget budget, Change change);
    void enter(Account& account, Budget budget, std::string_view member, Change change);
    void set_quota(const SetQuota& quota);

    // These two return the usage of all accounts, and of the accounts that have a tenant.
    [[nodiscard]] std::uint64_t entered(Budget budget) const { return sum_of(budget).entered; }
    [[nodiscard]] std::uint64_t owned(Budget budget) const { return sum_of(budget).owned; }
    // Returns how many accounts hold something of the budget.
    [[nodiscard]] std::size_t users(Budget budget) const { return sum_of(budget).users; }

private:
    struct Sum {
        std::uint64_t entered = 0;
        std::uint64_t owned = 0;
        std::size_t users = 0;
    };
    [[nodiscard]] const Sum& sum_of(Budget budget) const {
        return sums_[static_cast<std::size_t>(budget)];
    }
    void set_held(Account& account, Budget budget, std::uint64_t held);
    void queue_for_flush(Account& account);

    Kv& kv_;
    Accounts accounts_;
    std::array<Sum, kBudgets> sums_{};
    std::vector<Account*> listed_;
};

}  // namespace causeway::state
