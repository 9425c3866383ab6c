// Tracks the quota owner or member (core/message/usage.h) for which each session and inbox counts.
// That is the product of a device that has its own client id, and the device itself where it may
// take any client id, as a user does. Apply thread only.
//
// Invariants:
// - Session::holder is null exactly if the session has no quota owner.
// - A user's session counts for that user. One that a device opened from level 21 on counts for the
//   first level of its client id. Any other assignment has a row in Table::kHolder.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <absl/container/node_hash_set.h>
#include <absl/hash/hash.h>

#include "core/state/session/session_table.h"
#include "core/state/table/budgets.h"

namespace causeway::state {

// This is an owner, device or user that has sessions. Each session may have its own, so it fits
// malloc's 56-byte class.
struct SessionQuotaOwner {
    std::string name;
    OwnerAccount* account = nullptr;
    mutable std::uint64_t inbox_bytes = 0;  // Only a member's bytes are counted here.
    mutable std::uint32_t session_count = 0;
    bool is_device_or_user = false;
};

// Returns the name of the session's quota owner, or an empty string if it has none.
[[nodiscard]] inline std::string_view quota_owner_of(const Session& session) {
    return session.holder == nullptr ? std::string_view() : session.holder->account->owner;
}
// Returns the key of the session's device as far as it is known, or "" without a quota owner.
[[nodiscard]] std::string device_key_of(const Session& session);
// Returns the claim of the session's inbox, which must exist, when all inboxes hold `total`.
[[nodiscard]] BudgetClaim inbox_claim(const Context& context, const Session& session,
                                      std::uint64_t total);
// Enters a change of the inbox's size in the ledger. Precondition: the session has a quota owner.
void charge_inbox_bytes(Context& context, const Session& session, UsageChange bytes);

class SessionQuotaOwners {
public:
    SessionQuotaOwners(Context& context, SessionTable& table)
        : context_(context), session_table_(table) {}

    // Returns false if a row is damaged. Call these two in order, before the inboxes are loaded.
    bool load_stored_owners();
    void assign_loaded_session(Session& session, std::string_view user);

    [[nodiscard]] BudgetClaim claim_for_new_session(std::string_view device) const;
    [[nodiscard]] std::uint32_t session_count_of(std::string_view device) const;
    // Precondition: the session is attached by this command, and `user` is its user, if any.
    void on_opened(Session& session, const Open& command, std::string_view user);
    void remove_session(Session& session);

private:
    struct NameHashAndEqual {
        using is_transparent = void;  // NOLINT(readability-identifier-naming): the library's name

        static std::string_view name_of(std::string_view name) { return name; }
        static std::string_view name_of(const SessionQuotaOwner& owner) { return owner.name; }
        std::size_t operator()(const auto& one) const {
            return absl::Hash<std::string_view>()(name_of(one));
        }
        bool operator()(const auto& one, const auto& other) const {
            return name_of(one) == name_of(other);
        }
    };

    [[nodiscard]] std::string_view default_quota_owner_of(const Session& session,
                                                          std::string_view user) const;
    void assign_quota_owner(Session& session, std::string_view name);
    void charge_or_refund_owner(Session& session, bool joins);

    Context& context_;
    SessionTable& session_table_;
    absl::node_hash_set<SessionQuotaOwner, NameHashAndEqual, NameHashAndEqual> owners_by_name_;
};

}  // namespace causeway::state
