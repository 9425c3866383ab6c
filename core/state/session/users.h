// Keeps each session's user and read filter, from level 12 on (docs/decisions/0043-users.md). Only
// sessions that have a user or a read filter take memory here. Apply thread only.
//
// Invariants:
// - From level 22 on, only the identity that made a session resumes or ends it
//   (docs/decisions/0078-proven-names.md). A client whose own name the client id is ends another
//   identity's session, and adopts an anonymous one. The next three lines say what holds for a
//   session that was last opened below that level.
// - A session that has a user keeps it to its end, and only that user resumes it.
// - No user resumes or ends a session that a registered device has opened.
// - From level 21 on, no device resumes what a device of another product has left under a client id
//   that was not its own.
// - A session has a row here exactly if `has_user` or `filtered` in Session::rows is set.
// - No device resumes a session that an earlier incarnation of its key has left. The owner of a
//   persistent session stands in a second row, from level 21 on, which takes no memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <absl/container/flat_hash_map.h>

#include "core/message/read_filter.h"
#include "core/state/session/session_table.h"
#include "core/state/session/tenants.h"
#include "core/state/table/context.h"
#include "core/state/table/rows.h"

namespace causeway::state {

class Users {
public:
    Users(Context& context, SessionTable& table, const SessionTenants& tenants)
        : context_(context), table_(table), tenants_(tenants) {}

    // Call after the sessions are loaded. Returns false if a row is damaged.
    bool load();

    enum class Claim : std::uint8_t {
        kGranted,
        kEvicts,               // the session of another identity must end first
        kEvictsDeletedDevice,  // as kEvicts, for a deleted device with the opener's key
        kForeign,              // the session is somebody else's
        kTooMany,              // the user or device has as many sessions as it may
    };
    // Returns whether the opener may have the client id. `session` is the id's session, or null.
    [[nodiscard]] Claim check_claim(const Session* session, const Opener& opener) const;
    // Precondition: the claim was granted, and the session is marked as changed. on_opened() and
    // set_readable() return whether the session's read filter has changed.
    bool on_opened(Session& session, const Opener& opener);
    bool set_readable(Session& session, std::string_view filter);
    // Stores which device opened the session. Precondition: it has the expiry of this OPEN.
    void store_owner(const Session& session, const Opener& opener);
    // Erases what store_owner() wrote. Precondition: the session still has its inbox.
    void forget_owner(const Session& session);
    void forget(Session& session);

    [[nodiscard]] std::optional<OwnerRow> owner_of(const Session& session) const;

    // Returns the key of the session's user, or an empty string if it has none.
    [[nodiscard]] std::string_view user_of(const Session& session) const;
    [[nodiscard]] bool any_has_read_filter() const { return filtered_count_ != 0; }
    [[nodiscard]] bool may_read(const Session& session, std::string_view topic,
                                std::uint8_t qos) const {
        return !session.rows.filtered ||
               read_filter_passes(rows_.at(session.id).readable, topic, qos);
    }
    // Returns the number of the last inbox item that was appended under an earlier read filter.
    [[nodiscard]] std::uint64_t unchecked_upto(const Session& session) const {
        return session.rows.filtered ? rows_.at(session.id).changed_at : 0;
    }
    // Returns the session's read filter, or an empty string if it has none.
    [[nodiscard]] std::string_view read_filter_of(const Session& session) const;

private:
    // Decides the claim to a session whose stored identity differs from the opener's.
    [[nodiscard]] Claim check_other_identity(const Session& session, const Opener& opener) const;
    // Decides the claim to a session that was last opened below level 22, and so has no identity.
    [[nodiscard]] Claim check_without_identity(const Session& session, const Opener& opener) const;
    [[nodiscard]] bool has_expired(const Session& session) const;
    [[nodiscard]] bool is_of_former_owner(const Session& session, const Opener& opener) const;
    void add(Session& session, UserRow row);
    void remove(Session& session);
    bool update_row(Session& session, std::string_view user, std::string_view filter);

    Context& context_;
    SessionTable& table_;
    const SessionTenants& tenants_;
    absl::flat_hash_map<std::uint64_t, UserRow> rows_;  // by session id
    std::size_t filtered_count_ = 0;
};

}  // namespace causeway::state
