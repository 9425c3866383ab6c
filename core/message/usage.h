// Who uses the budgets that all clients of a hub share, and how much more each may have
// (docs/decisions/0072-owners.md). Pure; any thread.
//
// An *owner* is a product, by its name, or a caller of the API, as "@" and its name in the audit
// log. The empty owner stands for all that has none. A *tenant and member* is an owner, or
// "OWNER/MEMBER" for a device, queue or stream within it, such as the key of a device.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/command.h"

namespace causeway {

// The numbers are part of the format.
enum class Budget : std::uint8_t {
    kRetainedMessages,
    kRetainedBytes,
    kDevices,
    kDeviceBytes,
    kShadowBytes,
    kSessions,
    kInboxBytes,
    kStreamBytes,
    kGroups,
    kGroupMemberBytes,
    kOffsetBytes,
    kQueueBytes,
    kTopics,
    kQueues,
    kStreams,
    kPartitions,
    kBirths,
    kBirthBytes,
};
inline constexpr std::size_t kBudgets = 18;
inline constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

// As the API, the metrics and quotas have it, such as "retained_messages".
[[nodiscard]] std::string_view name(Budget budget);
[[nodiscard]] std::optional<Budget> parse_budget(std::string_view text);
// Every set counts all of the hub's in such a budget. In any other it counts only its own.
constexpr bool is_hub_wide(Budget budget) {
    return budget >= Budget::kQueues && budget <= Budget::kPartitions;
}

constexpr std::string_view owner_in(std::string_view tenant_and_member) {
    return tenant_and_member.substr(0, tenant_and_member.find('/'));
}
// Returns the member; empty if only an owner is named.
constexpr std::string_view member_in(std::string_view tenant_and_member) {
    return tenant_and_member.substr(
        std::min(owner_in(tenant_and_member).size() + 1, tenant_and_member.size()));
}
// The owner for a caller of the API, such as "@token:ID" for "token:ID".
[[nodiscard]] std::string owner_for_caller(std::string_view caller);

struct Gauge {
    std::uint64_t total = 0;
    std::uint64_t limit = kNoLimit;

    friend bool operator==(const Gauge&, const Gauge&) = default;
};

// The reserve on top of each limit is this part of it.
inline constexpr std::uint64_t kReserveParts = 8;

// How much more a user may have that holds `own` of the total. What it holds itself counts in full,
// and what others hold at 8/9. So a user that is alone gets exactly the limit, the largest is
// refused first, and all together stay within the limit and its reserve.
constexpr std::uint64_t fair_capacity(Gauge gauge, std::uint64_t own,
                                      std::uint64_t reserve_parts = kReserveParts) {
    const std::uint64_t others = gauge.total - std::min(gauge.total, own);
    const std::uint64_t counted = gauge.total - others / (reserve_parts + 1);
    return gauge.limit - std::min(gauge.limit, counted);
}

// What an operator's quota leaves an owner of one budget in one set.
struct Allowance {
    Budget budget{};
    std::uint64_t max = kNoLimit;
    std::uint64_t member_max = kNoLimit;

    friend bool operator==(const Allowance&, const Allowance&) = default;
};

// Replaces all allowances of the owner.
struct SetQuota {
    std::string owner;
    std::vector<Allowance> allowances;  // ascending by budget
};

// What one owner has of one budget in one set.
struct Holding {
    Budget budget{};
    std::uint64_t held = 0;
    // The member that held most when it last changed, and what it holds. Empty: none is known.
    std::string largest{};
    std::uint64_t largest_held = 0;
    std::uint64_t capacity_left = 0;  // That member, or else the owner, may have this much more.

    friend bool operator==(const Holding&, const Holding&) = default;
};

struct OwnerUsage {
    std::string owner;
    std::vector<Holding> holdings;  // ascending by budget; none has `held` 0
    std::vector<Allowance> allowances;
};

// What a set answers to a read of kUsageQuery.
struct UsageView {
    // All that have allowances are among them, and of the others those that hold the largest parts.
    static constexpr std::size_t kOwnersMax = 4'096;

    std::vector<Gauge> gauges;       // by budget
    std::vector<OwnerUsage> owners;  // ascending by name
    bool counts_orphaned_rows =
        false;  // It still counts rows that a split has given to another set.
};
inline constexpr std::string_view kUsageQuery{"\0U", 2};

void encode(const CommandHeader& header, const SetQuota& command, std::string& out);
bool decode(ByteReader& in, SetQuota& out);
void encode(const UsageView& view, std::string& out);
bool decode(std::string_view in, UsageView& out);

}  // namespace causeway
