#include "core/state/births.h"

#include <string>

#include "core/state/table/budgets.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

RetainerRow births_of(const Context& context, std::string_view holder) {
    RetainerRow own;
    get_row(context.kv, key_of(Table::kBirthsHeld, holder), own);
    return own;
}

bool has_room_for_birth(const Context& context, std::string_view holder,
                        const keyed::Totals& before, const keyed::Totals& after) {
    if (after.bytes <= before.bytes) {
        return true;
    }
    const Account& account = context.ledger.find(holder);
    const RetainerRow own = births_of(context, holder);
    const Claim bytes{Budget::kBirthBytes, before.bytes, account, own.bytes};
    const std::uint64_t need = after.bytes - before.bytes;
    if (after.keys > before.keys) {
        return admits(context, {Budget::kBirths, before.keys, account, own.messages}, 1) &&
               admits(context, bytes, need);
    }
    // Known births may grow to twice the limit, like the keys of any rule.
    return admits(context, bytes, need) ||
           (after.bytes / 2 <= limit_of(context, Budget::kBirthBytes) &&
            slack_of_quota(bytes) >= static_cast<std::int64_t>(need));
}

void count_birth(Context& context, std::string_view holder, Change bytes) {
    if (holder.empty() || bytes.before == bytes.after) {
        return;
    }
    const RetainerRow old = births_of(context, holder);
    const RetainerRow own{old.messages + (bytes.after != 0 ? 1 : 0) - (bytes.before != 0 ? 1 : 0),
                          old.bytes + bytes.after - bytes.before};
    Account& account = context.ledger.open(holder);
    const std::string_view member = member_in(holder);
    context.ledger.enter(account, Budget::kBirths, member, {old.messages, own.messages});
    context.ledger.enter(account, Budget::kBirthBytes, member, {old.bytes, own.bytes});
    if (own.messages == 0) {
        context.kv.erase(key_of(Table::kBirthsHeld, holder));
    } else {
        put_row(context.kv, key_of(Table::kBirthsHeld, holder), own);
    }
}

}  // namespace

// The size of a birth is known only once it is made. A budget of nothing then refuses it.
keyed::Change observe_birth(const Context& context, std::string_view row, keyed::Observation& birth,
                            keyed::Totals& totals) {
    birth.budget.keys_max = birth.budget.bytes_max = kNoLimit;
    keyed::Totals after = totals;
    keyed::Change change = keyed::observe(row, birth, context.now(), after, context.calendar());
    if (has_room_for_birth(context, birth.holder, totals, after)) {
        totals = after;
        return change;
    }
    birth.budget.keys_max = birth.budget.bytes_max = 0;
    return keyed::observe(row, birth, context.now(), totals, context.calendar());
}

void enter_birth(Context& context, std::string_view row_key, Change bytes,
                 std::optional<std::string_view> holder) {
    const std::string key = key_of(Table::kBirthHolder, row_key.substr(1));
    std::string former;
    if (bytes.before != 0 && context.ledger.entered(Budget::kBirths) != 0 &&
        !context.kv.get(key, former)) {
        former.clear();
    }
    const std::string_view next = bytes.after == 0 ? std::string_view() : holder.value_or(former);
    if (next == former) {
        count_birth(context, former, bytes);
        return;
    }
    count_birth(context, former, {bytes.before, 0});
    count_birth(context, next, {0, bytes.after});
    if (next.empty()) {
        context.kv.erase(key);
    } else {
        context.kv.put(key, next);
    }
}

}  // namespace causeway::state
