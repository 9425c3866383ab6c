// From the quotas of the whole hub to the allowances of each set (docs/operate/quotas.md). Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/message/usage.h"
#include "gateway/access/auth/registry.h"
#include "gateway/calls/set_client.h"

namespace causeway::usage {

using Quotas = decltype(auth::Catalogue::quotas);
using Owners = std::set<std::string, std::less<>>;
using Views = Gathered<UsageView>;

// An allowance may be off by this part of its quota, while more than that is left.
inline constexpr std::uint64_t kSlackParts = 64;

struct Order {
    GroupId set;
    SetQuota command;
};

// Whether every set has answered, and counts only what is its own.
[[nodiscard]] bool is_whole(const Views& views);

// What the sets must be told. A set's allowance is the quota less what the other sets surely hold.
// Unless the views are whole, that may be too much, so it then rises only for the owners in
// `changed`, whose quotas are new.
[[nodiscard]] std::vector<Order> orders_for(const Quotas& quotas, const Owners& changed,
                                            const Views& views);

}  // namespace causeway::usage
