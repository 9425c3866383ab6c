// Whose each session is (core/message/usage.h), and what its holder has in sessions and inboxes.
// The holder is the product of a device that has its own client id, and the device itself where
// it may take any, as a user does. Apply thread only.
//
// Invariants:
// - Session::holder is null exactly if the session has no owner.
// - The holder of a user's session is that user. That of a session which a device has opened from
//   level 17 on is the first level of its client id. Any other holder has a row in Table::kHolder.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <absl/container/node_hash_map.h>
#include <absl/hash/hash.h>

#include "core/state/session/session_table.h"
#include "core/state/table/budgets.h"

namespace causeway::state {

struct SessionHolder {
    const std::string* name = nullptr;
    Account* account = nullptr;
    std::uint64_t inbox_bytes = 0;  // only of a member
    std::uint32_t sessions = 0;
    bool is_member = false;
};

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

    // Whether the set has room for one more session of this opener.
    [[nodiscard]] bool has_room(const Open& command) const;
    [[nodiscard]] std::uint32_t sessions_of(std::string_view device) const;
    // Precondition: the session is attached by this command, and `user` is its user, if any.
    void opened(Session& session, const Open& command, std::string_view user);
    void forget(Session& session);

private:
    struct ViewHash : absl::Hash<std::string_view> {
        using is_transparent = void;  // NOLINT(readability-identifier-naming): the library's name
    };

    [[nodiscard]] std::string_view implied_for(const Session& session, std::string_view user) const;
    void assign(Session& session, std::string_view name);
    void count(Session& session, bool joins);

    Context& context_;
    SessionTable& table_;
    absl::node_hash_map<std::string, SessionHolder, ViewHash, std::equal_to<>> holders_;
};

}  // namespace causeway::state
