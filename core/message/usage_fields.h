// The descriptions (core/base/flat.h) of quotas and of what a set says about its owners. For the
// codecs of core/message and core/state, and for test/formats.
#pragma once

#include "core/base/flat.h"
#include "core/message/usage.h"

namespace causeway {

void budget_field(auto& a, flat::Is<Budget> auto& budget) {
    a.fixed("budget (as in core/message/usage.h)", budget);
    a.check("below 18", flat::integer_of(budget) < kBudgets);
}

// Only for the end of a record.
void tenant_field(auto& a, auto& tenant) {
    a.trailing("it has one, from level 17", !tenant.empty(), [&] { a.string("owner", tenant); });
}

void fields(auto& a, flat::Is<Allowance> auto& v) {
    budget_field(a, v.budget);
    a.varint("the most of the owner (all ones: no limit)", v.max);
    a.varint("the most of each member", v.member_max);
}

void fields(auto& a, flat::Is<SetQuota> auto& v) {
    a.string("owner", v.owner);
    a.list("allowances", v.allowances, kBudgets);
}

void fields(auto& a, flat::Is<UsageView> auto& v) {
    a.list("budgets", v.gauges, flat::kAnyCount, [&](auto& gauge) {
        a.varint("total", gauge.total);
        a.varint("limit", gauge.limit);
    });
    a.list("owners", v.owners, flat::kAnyCount, [&](auto& one) {
        a.string("owner", one.owner);
        a.list("holdings", one.holdings, kBudgets, [&](auto& holding) {
            budget_field(a, holding.budget);
            a.varint("held", holding.held);
            a.string("largest member", holding.largest);
            a.varint("held by it", holding.largest_held);
            a.varint("room", holding.capacity_left);
        });
        a.list("allowances", one.allowances, kBudgets);
    });
    a.boolean("it counts ghosts", v.counts_orphaned_rows);
}

}  // namespace causeway
