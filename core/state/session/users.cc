#include "core/state/session/users.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/state/session/offline_sessions.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

bool is_of_other_product(const Session& session, const Opener& opener) {
    return session.holder != nullptr && session.holder->is_device_or_user &&
           !opener.device.empty() && session.holder->account->owner != owner_in(opener.device);
}

}  // namespace

bool SessionUsers::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kUser);
    context_.kv.scan(
        prefix, after_prefix(prefix), [&](std::string_view key, std::string_view value) {
            Session* session =
                session_table_.find_including_moved_by_split(ByteReader(key.substr(1)).key_u64());
            SessionUserRow row;
            ok = session != nullptr && decode(value, row);
            if (ok) {
                cache_user_row(*session, std::move(row));
            }
            return ok;
        });
    return ok;
}

SessionUsers::ClientIdClaimVerdict SessionUsers::check_client_id_claim(const Session* session,
                                                                       const Opener& opener) const {
    if (context_.below_level_12()) {
        return ClientIdClaimVerdict::kGranted;
    }
    ClientIdClaimVerdict claim = ClientIdClaimVerdict::kGranted;
    if (session != nullptr) {
        if (is_of_deleted_device(*session, opener)) {
            return ClientIdClaimVerdict::kEndsSessionOfDeletedDevice;
        }
        if (session->identity == std::max(opener.identity, kAnonymous) ||
            (session->rows.has_user && user_of(*session) == opener.device)) {
            return ClientIdClaimVerdict::kGranted;
        }
        claim = session->identity != 0 ? check_claim_of_other_identity(*session, opener)
                                       : check_claim_without_stored_identity(*session, opener);
        if (claim == ClientIdClaimVerdict::kOwnedByOther) {
            return claim;
        }
    }
    const bool is_new = session == nullptr || session->identity != 0;
    const bool counted = opener.user || (!context_.below_level_21() && is_new);
    const bool too_many = counted && opener.sessions_max != 0 &&
                          quota_owners_.session_count_of(opener.device) >= opener.sessions_max;
    return too_many ? ClientIdClaimVerdict::kTooManySessions : claim;
}

// The registry gives a client id to one device, but several products or CAs may use one name.
SessionUsers::ClientIdClaimVerdict SessionUsers::check_claim_of_other_identity(
    const Session& session, const Opener& opener) const {
    const bool has_better_right = opener.own_id || (opener.named_id && !session.login.by_own_name);
    if (!has_better_right && !has_session_expired(context_, session)) {
        return ClientIdClaimVerdict::kOwnedByOther;
    }
    return session.identity == kAnonymous ? ClientIdClaimVerdict::kGranted
                                          : ClientIdClaimVerdict::kEndsOtherSession;
}

SessionUsers::ClientIdClaimVerdict SessionUsers::check_claim_without_stored_identity(
    const Session& session, const Opener& opener) const {
    const bool by_identity = !context_.below_level_22();
    const auto owner = by_identity ? device_row_of(session) : std::nullopt;
    // The gateway lets only a device, or its certificate, take an id that begins with its key.
    const bool of_other_device =
        owner && owner->device != opener.device && !session.client_id.starts_with(owner->device);
    const bool is_private =
        session.rows.has_user || is_of_other_product(session, opener) || of_other_device;
    const bool closed = is_private || (session.login.of_device && opener.user);
    if (closed && !has_session_expired(context_, session) && !opener.own_id) {
        return ClientIdClaimVerdict::kOwnedByOther;
    }
    return is_private ? ClientIdClaimVerdict::kEndsOtherSession : ClientIdClaimVerdict::kGranted;
}

bool SessionUsers::on_opened(Session& session, const Opener& opener) {
    if (context_.below_level_12()) {
        return false;
    }
    if (!context_.below_level_22()) {
        session.identity = std::max(opener.identity, kAnonymous);
        session.login.by_own_name = opener.own_id || opener.named_id;
    }
    session.login.of_device =
        session.login.of_device || opener.own_id || (!opener.device.empty() && !opener.user);
    return store_user_and_read_filter(session, opener.user ? opener.device : user_of(session),
                                      opener.readable);
}

bool SessionUsers::set_read_filter(Session& session, std::string_view filter) {
    return store_user_and_read_filter(session, user_of(session), filter);
}

std::optional<SessionDeviceRow> SessionUsers::device_row_of(const Session& session) const {
    std::string bytes;
    SessionDeviceRow row;
    const bool has_row = (session.login.of_device || session.rows.has_user) && session.inbox &&
                         context_.kv.get(key_of(Table::kOwner, session.id), bytes) &&
                         decode(bytes, row);
    return has_row ? std::optional(std::move(row)) : std::nullopt;
}

bool SessionUsers::is_of_deleted_device(const Session& session, const Opener& opener) const {
    if (opener.incarnation < kFirstIncarnation || session.expiry_s == 0) {
        return false;
    }
    if (const auto owner = device_row_of(session)) {
        return owner->device == opener.device && owner->registration_id != kUnregistered &&
               owner->registration_id != opener.incarnation;
    }
    // The session was last opened below level 21, and so before the device's record was made.
    return session.rows.has_user ? user_of(session) == opener.device
                                 : session.login.of_device && opener.own_id;
}

void SessionUsers::store_device_row(const Session& session, const Opener& opener) {
    if (opener.incarnation == 0 || session.expiry_s == 0) {
        return;
    }
    const SessionDeviceRow row{std::string(opener.device), opener.incarnation,
                               opener.takes_commands};
    if (!session.connection.present || device_row_of(session) != row) {
        std::string bytes;
        encode(row, bytes);
        context_.kv.put(key_of(Table::kOwner, session.id), bytes);
    }
}

void SessionUsers::erase_device_row(const Session& session) {
    if (session.inbox && (session.login.of_device || session.rows.has_user)) {
        context_.kv.erase(key_of(Table::kOwner, session.id));
    }
}

void SessionUsers::remove_session(Session& session) { store_user_and_read_filter(session, {}, {}); }

std::string_view SessionUsers::user_of(const Session& session) const {
    return session.rows.has_user ? std::string_view{rows_by_session_id_.at(session.id).user_key}
                                 : std::string_view{};
}

std::string_view SessionUsers::read_filter_of(const Session& session) const {
    return session.rows.filtered ? std::string_view{rows_by_session_id_.at(session.id).read_filter}
                                 : std::string_view{};
}

bool SessionUsers::store_user_and_read_filter(Session& session, std::string_view user,
                                              std::string_view filter) {
    const bool other_filter = filter != read_filter_of(session);
    if (user == user_of(session) && !other_filter) {
        return false;
    }
    const std::uint64_t tail = session.inbox ? session.inbox->tail : 0;
    // `user` may view the old row.
    SessionUserRow row{std::string(user), std::string(filter), tail};
    uncache_user_row(session);
    const std::string key = key_of(Table::kUser, session.id);
    if (row.user_key.empty() && row.read_filter.empty()) {
        context_.kv.erase(key);
        return other_filter;
    }
    std::string value;
    encode(row, value);
    context_.kv.put(key, value);
    cache_user_row(session, std::move(row));
    return other_filter;
}

void SessionUsers::cache_user_row(Session& session, SessionUserRow row) {
    session.rows.has_user = !row.user_key.empty();
    session.rows.filtered = !row.read_filter.empty();
    sessions_with_read_filter_ += session.rows.filtered ? 1 : 0;
    rows_by_session_id_[session.id] = std::move(row);
}

void SessionUsers::uncache_user_row(Session& session) {
    sessions_with_read_filter_ -= session.rows.filtered ? 1 : 0;
    session.rows.has_user = false;
    session.rows.filtered = false;
    rows_by_session_id_.erase(session.id);
}

}  // namespace causeway::state
