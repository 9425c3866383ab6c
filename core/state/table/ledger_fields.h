// The descriptions (core/base/flat.h) of the rows that say who holds what: docs/formats/state.md.
#pragma once

#include "core/message/usage_fields.h"
#include "core/state/table/ledger.h"
#include "core/state/table/rows.h"

namespace causeway::state {

void fields(auto& a, flat::Is<OwnerAccountRow> auto& v) {
    a.list("budgets 0 to 4, 16 and 17", v.usage_by_budget, kStoredBudgets.size(), [&](auto& line) {
        a.varint("held", line.used);
        a.list("held by the members, by the binary digits of their holdings",
               line.member_usage_by_size_class, 65);
        a.string("largest member", line.largest_member);
        a.varint("held by it", line.largest_member_usage);
    });
    a.list("allowances", v.quotas, kBudgets);
}

void fields(auto& a, flat::Is<RetainedOrBirthUsageRow> auto& v) {
    a.varint("retained messages", v.messages);
    a.varint("their bytes", v.bytes);
}

}  // namespace causeway::state
