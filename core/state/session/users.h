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
#include <string_view>

#include <absl/container/flat_hash_map.h>

#include "core/message/read_filter.h"
#include "core/state/session/session_table.h"
#include "core/state/session/tenants.h"
#include "core/state/table/context.h"
#include "core/state/table/rows.h"

namespace causeway::state {

class SessionUsers {
public:
    SessionUsers(Context& context, SessionTable& table, const SessionQuotaOwners& quota_owners)
        : context_(context), session_table_(table), quota_owners_(quota_owners) {}

    // Call after the sessions are loaded. Returns false if a row is damaged.
    bool load();

    enum class ClientIdClaimVerdict : std::uint8_t {
        kGranted,
        kEndsOtherSession,
        kEndsSessionOfDeletedDevice,
        kOwnedByOther,
        kTooManySessions,  // The user or device has as many sessions as it may.
    };
    // Returns whether the opener may have the client id. `session` is the id's session, or null.
    [[nodiscard]] ClientIdClaimVerdict check_client_id_claim(const Session* session,
                                                             const Opener& opener) const;
    // Precondition: the claim was granted, and the session is marked as changed. on_opened() and
    // set_read_filter() return whether the session's read filter has changed.
    bool on_opened(Session& session, const Opener& opener);
    bool set_read_filter(Session& session, std::string_view filter);
    // Stores which device opened the session. Precondition: it has the expiry of this OPEN.
    void store_device_row(const Session& session, const Opener& opener);
    // Erases what store_device_row() wrote. Precondition: the session still has its inbox.
    void erase_device_row(const Session& session);
    void remove_session(Session& session);

    [[nodiscard]] std::optional<SessionDeviceRow> device_row_of(const Session& session) const;

    // Returns the key of the session's user, or an empty string if it has none.
    [[nodiscard]] std::string_view user_of(const Session& session) const;
    [[nodiscard]] bool any_has_read_filter() const { return sessions_with_read_filter_ != 0; }
    [[nodiscard]] bool may_read(const Session& session, std::string_view topic,
                                std::uint8_t qos) const {
        return !session.rows.filtered ||
               read_filter_passes(rows_by_session_id_.at(session.id).read_filter, topic, qos);
    }
    [[nodiscard]] std::uint64_t last_item_under_old_read_filter(const Session& session) const {
        return session.rows.filtered
                   ? rows_by_session_id_.at(session.id).inbox_tail_at_filter_change
                   : 0;
    }
    // Returns the session's read filter, or an empty string if it has none.
    [[nodiscard]] std::string_view read_filter_of(const Session& session) const;

private:
    [[nodiscard]] ClientIdClaimVerdict check_claim_of_other_identity(const Session& session,
                                                                     const Opener& opener) const;
    // Decides the claim to a session that was last opened below level 22, and so has no identity.
    [[nodiscard]] ClientIdClaimVerdict check_claim_without_stored_identity(
        const Session& session, const Opener& opener) const;
    [[nodiscard]] bool is_of_deleted_device(const Session& session, const Opener& opener) const;
    void cache_user_row(Session& session, SessionUserRow row);
    void uncache_user_row(Session& session);
    bool store_user_and_read_filter(Session& session, std::string_view user,
                                    std::string_view filter);

    Context& context_;
    SessionTable& session_table_;
    const SessionQuotaOwners& quota_owners_;
    absl::flat_hash_map<std::uint64_t, SessionUserRow> rows_by_session_id_;
    std::size_t sessions_with_read_filter_ = 0;
};

}  // namespace causeway::state
