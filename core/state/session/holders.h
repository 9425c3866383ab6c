// Whose each session is (core/message/usage.h), and what its holder has in sessions and inboxes.
// The holder is the product of a device that has its own client id, and the device itself where
// it may take any, as a user does. Apply thread only.
//
// Invariants:
// - Session::holder is null exactly if the session has no owner.
// - The holder of a user's session is that user. That of a session which a device has opened from
//   level 17 on is the first level of its client id. Any other holder has a row in Table::kHolder.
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

// There may be one for each session, and 56 bytes just fit a size class of malloc.
struct SessionHolder {
    std::string name;
    Account* account = nullptr;
    mutable std::uint64_t inbox_bytes = 0;  // only of a member
    mutable std::uint32_t sessions = 0;
    bool is_member = false;
};

// Empty: the session has no owner.
[[nodiscard]] inline std::string_view owner_of(const Session& session) {
    return session.holder == nullptr ? std::string_view() : session.holder->account->owner;
}
// The key of the session's device as far as the session tells it; empty: it has no owner.
[[nodiscard]] std::string device_of(const Session& session);
// The claim of its inbox, when all inboxes hold `total`. Precondition: it has an inbox.
[[nodiscard]] Claim inbox_claim(const Context& context, const Session& session,
                                std::uint64_t total);
// Precondition: the session has a holder.
void enter_inbox(Context& context, const Session& session, Change bytes);

class SessionHolders {
public:
    SessionHolders(Context& context, SessionTable& table) : context_(context), table_(table) {}

    // Call both before the inboxes are loaded, and the first one first. False: a row is damaged.
    bool load_rows();
    void load(Session& session, std::string_view user);

    // The claim of this device or user to one more session.
    [[nodiscard]] Claim claim_for(std::string_view device) const;
    [[nodiscard]] std::uint32_t sessions_of(std::string_view device) const;
    // Precondition: the session is attached by this command, and `user` is its user, if any.
    void opened(Session& session, const Open& command, std::string_view user);
    void forget(Session& session);

private:
    // It is both the hash and the equality of holders and their names.
    struct ByName {
        using is_transparent = void;  // NOLINT(readability-identifier-naming): the library's name

        static std::string_view of(std::string_view name) { return name; }
        static std::string_view of(const SessionHolder& holder) { return holder.name; }
        std::size_t operator()(const auto& one) const {
            return absl::Hash<std::string_view>()(of(one));
        }
        bool operator()(const auto& one, const auto& other) const { return of(one) == of(other); }
    };

    [[nodiscard]] std::string_view implied_for(const Session& session, std::string_view user) const;
    void assign(Session& session, std::string_view name);
    void count(Session& session, bool joins);

    Context& context_;
    SessionTable& table_;
    absl::node_hash_set<SessionHolder, ByName, ByName> holders_;
};

}  // namespace causeway::state
