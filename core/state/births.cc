#include "core/state/births.h"

#include <string>

#include "core/state/table/budgets.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

RetainedOrBirthUsageRow birth_usage_of(const Context& context, std::string_view owner_and_member) {
    RetainedOrBirthUsageRow own;
    get_row(context.kv, key_of(Table::kBirthsHeld, owner_and_member), own);
    return own;
}

bool has_capacity_for_birth(const Context& context, std::string_view owner_and_member,
                            const keyed::RuleStateTotals& before,
                            const keyed::RuleStateTotals& after) {
    if (after.bytes <= before.bytes) {
        return true;
    }
    const OwnerAccount& account = context.ledger.find_account(owner_and_member);
    const RetainedOrBirthUsageRow own = birth_usage_of(context, owner_and_member);
    const BudgetClaim bytes{Budget::kBirthBytes, before.bytes, account, own.bytes};
    const std::uint64_t need = after.bytes - before.bytes;
    if (after.keys > before.keys) {
        return is_within_share_and_quota(
                   context, {Budget::kBirths, before.keys, account, own.messages}, 1) &&
               is_within_share_and_quota(context, bytes, need);
    }
    // Known births may grow to twice the limit, like the keys of any rule.
    return is_within_share_and_quota(context, bytes, need) ||
           (after.bytes / 2 <= limit_of(context, Budget::kBirthBytes) &&
            headroom_in_quota(bytes) >= static_cast<std::int64_t>(need));
}

void charge_birth(Context& context, std::string_view owner_and_member, UsageChange bytes) {
    if (owner_and_member.empty() || bytes.before == bytes.after) {
        return;
    }
    const RetainedOrBirthUsageRow old = birth_usage_of(context, owner_and_member);
    const RetainedOrBirthUsageRow own{
        old.messages + (bytes.after != 0 ? 1 : 0) - (bytes.before != 0 ? 1 : 0),
        old.bytes + bytes.after - bytes.before};
    OwnerAccount& account = context.ledger.open_account(owner_and_member);
    const std::string_view member = member_in(owner_and_member);
    context.ledger.record_change(account, Budget::kBirths, member, {old.messages, own.messages});
    context.ledger.record_change(account, Budget::kBirthBytes, member, {old.bytes, own.bytes});
    if (own.messages == 0) {
        context.kv.erase(key_of(Table::kBirthsHeld, owner_and_member));
    } else {
        put_row(context.kv, key_of(Table::kBirthsHeld, owner_and_member), own);
    }
}

}  // namespace

// The size of a birth is known only once it is built. If it does not fit, it is applied again with
// a budget of 0, which refuses it.
keyed::KeyChange store_sparkplug_birth_within_quota(const Context& context, std::string_view row,
                                                    keyed::Observation& birth,
                                                    keyed::RuleStateTotals& totals) {
    birth.budget.keys_max = birth.budget.bytes_max = kNoLimit;
    keyed::RuleStateTotals after = totals;
    keyed::KeyChange change =
        keyed::apply_observation(row, birth, context.now(), after, context.calendar());
    if (has_capacity_for_birth(context, birth.device_key, totals, after)) {
        totals = after;
        return change;
    }
    birth.budget.keys_max = birth.budget.bytes_max = 0;
    return keyed::apply_observation(row, birth, context.now(), totals, context.calendar());
}

void update_sparkplug_birth_usage(Context& context, std::string_view row_key, UsageChange bytes,
                                  std::optional<std::string_view> owner_and_member) {
    const std::string key = key_of(Table::kBirthHolder, row_key.substr(1));
    std::string former;
    if (bytes.before != 0 && context.ledger.total_usage(Budget::kBirths) != 0 &&
        !context.kv.get(key, former)) {
        former.clear();
    }
    const std::string_view next =
        bytes.after == 0 ? std::string_view() : owner_and_member.value_or(former);
    if (next == former) {
        charge_birth(context, former, bytes);
        return;
    }
    charge_birth(context, former, {bytes.before, 0});
    charge_birth(context, next, {0, bytes.after});
    if (next.empty()) {
        context.kv.erase(key);
    } else {
        context.kv.put(key, next);
    }
}

}  // namespace causeway::state
