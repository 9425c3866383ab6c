// What an operator allows one owner, and its form as JSON (docs/operate/quotas.md). Pure; any
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/message/usage.h"

namespace causeway::auth {

inline constexpr std::string_view kQuotaDocuments = "quota";
inline constexpr std::size_t kQuotasMax = 1'024;
inline constexpr std::size_t kQuotaOwnerBytesMax = 256;

struct Quota {
    std::string owner;
    // These three are of the whole owner on one node. 0: none.
    std::uint32_t connections_max = 0;
    std::uint32_t publish_rate_max = 0;
    std::uint32_t publish_bytes_rate_max = 0;
    // Ascending by budget. `max` is over the whole hub, and `member_max` is of each device.
    std::vector<Allowance> budgets{};

    friend bool operator==(const Quota&, const Quota&) = default;
};

// Whether a quota can limit each device in this budget.
constexpr bool is_per_device(Budget budget) {
    return budget == Budget::kRetainedMessages || budget == Budget::kRetainedBytes ||
           budget == Budget::kInboxBytes;
}

// Errors: one line with the key, what is wrong with it, and what it may be.
[[nodiscard]] Result<Quota> parse_quota(std::string_view text);
[[nodiscard]] std::string to_json(const Quota& quota);
// The owner itself, or a hash of one that is too long for the name of a document or has a space.
[[nodiscard]] std::string quota_document_name(std::string_view owner);

}  // namespace causeway::auth
