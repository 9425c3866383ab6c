// Tracks the tenant or member (core/message/usage.h) for which each session and inbox counts. That
// is the product of a device that has its own client id, and the device itself where it may take
// any client id, as a user does. Apply thread only.
//
// Invariants:
// - Session::holder is null exactly if the session has no owner.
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

// A tenant or member with sessions. Each session may have one, so it fits malloc's 56-byte class.
struct SessionTenant {
    std::string name;
    Account* account = nullptr;
    mutable std::uint64_t inbox_bytes = 0;  // only of a member
    mutable std::uint32_t sessions = 0;
    bool is_member = false;
};

// Returns the name of the session's tenant, or an empty string if it has none.
[[nodiscard]] inline std::string_view owner_of(const Session& session) {
    return session.holder == nullptr ? std::string_view() : session.holder->account->owner;
}
// Returns the key of the session's device as far as it is known, or "" if it has no tenant.
[[nodiscard]] std::string device_of(const Session& session);
// Returns the claim of the session's inbox, which must exist, when all inboxes hold `total`.
[[nodiscard]] Claim inbox_claim(const Context& context, const Session& session,
                                std::uint64_t total);
// Enters a change of the inbox's size in the ledger. Precondition: the session has a tenant.
void charge_inbox_bytes(Context& context, const Session& session, Change bytes);

class SessionTenants {
public:
    SessionTenants(Context& context, SessionTable& table) : context_(context), table_(table) {}

    // Call load_rows(), then load(), then load the inboxes. Returns false if a row is damaged.
    bool load_rows();
    void load(Session& session, std::string_view user);

    // Returns the claim of this device or user to one more session.
    [[nodiscard]] Claim claim_for(std::string_view device) const;
    [[nodiscard]] std::uint32_t sessions_of(std::string_view device) const;
    // Precondition: the session is attached by this command, and `user` is its user, if any.
    void on_opened(Session& session, const Open& command, std::string_view user);
    void forget(Session& session);

private:
    // ByName serves as both the hash and the equality of tenants, by their names.
    struct ByName {
        using is_transparent = void;  // NOLINT(readability-identifier-naming): the library's name

        static std::string_view of(std::string_view name) { return name; }
        static std::string_view of(const SessionTenant& tenant) { return tenant.name; }
        std::size_t operator()(const auto& one) const {
            return absl::Hash<std::string_view>()(of(one));
        }
        bool operator()(const auto& one, const auto& other) const { return of(one) == of(other); }
    };

    [[nodiscard]] std::string_view implied_tenant(const Session& session,
                                                  std::string_view user) const;
    void assign(Session& session, std::string_view name);
    void update_ledger(Session& session, bool joins);

    Context& context_;
    SessionTable& table_;
    absl::node_hash_set<SessionTenant, ByName, ByName> tenants_;
};

}  // namespace causeway::state
